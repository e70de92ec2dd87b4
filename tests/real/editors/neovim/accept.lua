-- Tests that the quick fix accepts a loss whose block is gone. The stack `file` has lost a file since the last commit,
-- and the scenario deletes a module call in `call` and a `for_each` key in `key` and in a variable file of `app`.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local function find_losses()
  return vim.tbl_filter(function(it) return it.code == 'data-loss' end, vim.diagnostic.get())
end

local function count_losses() return #find_losses() end

--- Takes the fix at the only loss, and checks that the buffer gains a comment with these `words`.
local function accept(words)
  editor.becomes(count_losses, 1, 'the losses')
  local loss = find_losses()[1]
  editor.equal(loss.bufnr, vim.api.nvim_get_current_buf(), 'the buffer with the loss')
  editor.go(math.min(loss.lnum, vim.fn.line('$') - 1), loss.col)
  vim.lsp.buf.code_action({ apply = true, filter = function(it) return vim.startswith(it.title, 'Suppress') end })
  editor.becomes(count_losses, 0, 'the losses after the fix')
  local lines = vim.tbl_map(vim.trim, vim.api.nvim_buf_get_lines(0, 0, -1, false))
  assert(vim.list_contains(lines, '# gantrycd-ls: allow data-loss ' .. words), vim.inspect(lines))
  vim.cmd('write')
end

editor.run(function()
  editor.open('file/main.tf')
  accept('file/aws_dynamodb_table.t delete')

  editor.open('call/data.tf')
  vim.cmd('%delete')
  accept('call/module.db.aws_dynamodb_table.t delete')

  editor.open('key/data.tf')
  vim.cmd('%substitute/, "us"//')
  accept('key/aws_dynamodb_table.t["us"] delete')

  editor.open('app/envs/prod.tfvars', 'terraform-vars')
  vim.cmd('3delete')
  editor.becomes(count_losses, 1, 'the losses before saving')
  assert(find_losses()[1].message:find('in environment `prod`', 1, true), find_losses()[1].message)
  editor.equal(#vim.diagnostic.get(0), 1, 'the diagnostics in the variable file')
  accept('app/aws_dynamodb_table.t["prod-b"] delete')
end)
