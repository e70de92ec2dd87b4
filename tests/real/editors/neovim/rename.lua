-- Tests that a hover shows an argument's value, that a rename also edits files that aren't open, and that a rejected
-- rename says why.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local function has_text(file, text)
  local buffer = vim.fn.bufnr(editor.root .. '/' .. file)
  local lines = buffer > 0 and vim.api.nvim_buf_get_lines(buffer, 0, -1, true) or {}
  return table.concat(lines, '\n'):find(text, 1, true) ~= nil
end

editor.run(function()
  local client = editor.open('live/account/dns.tf')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics')
  -- Go to the argument `domain_name`.
  editor.go(7, 4)
  local hover = editor.hover(client)
  editor.equal(hover:match('^`domain_name`%s+`"%*%.[%w.-]+"` in `live/account`, from') ~= nil, true, hover)

  editor.open('live/orders/queues.tf')
  -- Go to the resource name `orders`.
  editor.go(0, 28)
  vim.cmd('GantrycdRename incoming')
  local moved = 'moved {\n  from = aws_sqs_queue.orders\n  to   = aws_sqs_queue.incoming\n}'
  editor.becomes(function() return has_text('live/orders/queues.tf', moved) end, true, 'the moved block')
  editor.equal(has_text('live/orders/outputs.tf', 'aws_sqs_queue.incoming.'), true, 'the reference')

  local refusal
  vim.notify = function(text) refusal = text:match('Cannot rename.-in use') or refusal end -- luacheck: ignore 122
  vim.cmd('GantrycdRename dead')
  local expected = 'Cannot rename `aws_sqs_queue.incoming`: the new name is already in use'
  editor.becomes(function() return refusal end, expected, 'the refusal')
end)
