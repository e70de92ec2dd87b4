-- Deleting a resource that another stack also manages is an error with a fix. A new resource with the
-- name of an existing object names the stack that manages it.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

--- The diagnostics of the buffer: severity, and the first line of the message.
local function consequences()
  local describe = function(it) return vim.diagnostic.severity[it.severity] .. ' ' .. it.message:match('[^\n]*') end
  return vim.tbl_map(describe, vim.diagnostic.get(0))
end

editor.run(function()
  editor.open('live/legacy/main.tf')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics')
  vim.cmd('4,19delete')

  -- the error is where the block was
  local destroys = 'ERROR The next apply destroys a bucket managed by stack `live/account`'
    .. ' (`aws_s3_bucket.customer_uploads` was deleted)'
  editor.becomes(consequences, { destroys }, 'the diagnostics after the deletion')
  editor.go(3, 0)
  vim.lsp.buf.code_action({ apply = true, context = { only = { 'quickfix' } } })
  local shared = 'INFO This bucket is also managed by stack `live/account` until stack `live/legacy` is applied'
  editor.becomes(consequences, { shared }, 'the diagnostics after the fix')
  local removed = { 'removed {', '  from = aws_s3_bucket.customer_uploads', '  lifecycle {', '    destroy = false', '  }', '}' }
  local text = table.concat(vim.api.nvim_buf_get_lines(0, 0, -1, false), '\n')
  assert(text:find(table.concat(removed, '\n'), 1, true), text)

  -- the edit of the README
  editor.open('live/web/security.tf')
  editor.type('3G$i of the shop<Esc>')
  local replaces = 'WARN The next apply destroys a security group that stack `live/orders` uses'
  editor.becomes(consequences, { replaces }, 'the new description')

  editor.open('live/web/data.tf')
  editor.type('Goresource "aws_sns_topic" "new" {<CR>name = "shop-alerts"<CR>}<Esc>')
  local takes_over = 'ERROR The next apply takes over this topic from stack `live/legacy`'
  editor.becomes(consequences, { takes_over }, 'the new resource')
end)
