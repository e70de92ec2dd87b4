-- Tests three edits whose next apply would affect another stack: deleting a shared bucket, forcing replacement of a
-- security group that is in use, and declaring a topic that already exists.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

--- Returns the severity and title of each diagnostic in the current buffer.
local function consequences()
  local describe = function(it) return vim.diagnostic.severity[it.severity] .. ' ' .. it.message:match('[^\n]*') end
  return vim.tbl_map(describe, vim.diagnostic.get(0))
end

editor.run(function()
  editor.open('live/legacy/main.tf')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics')
  -- Delete the bucket and its versioning.
  vim.cmd('4,19delete')

  -- The error appears where the block used to be, and its quick fix inserts a `removed` block.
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

  -- Changing the description forces replacement. This is the edit shown in the README.
  editor.open('live/web/security.tf')
  editor.type('3G$i of the shop<Esc>')
  local replaces = 'WARN The next apply destroys a security group that stack `live/orders` uses'
  editor.becomes(consequences, { replaces }, 'the new description')

  -- Stack `live/legacy` already manages a topic with this name.
  editor.open('live/web/data.tf')
  editor.type('Goresource "aws_sns_topic" "new" {<CR>name = "shop-alerts"<CR>}<Esc>')
  local takes_over = 'ERROR The next apply takes over this topic from stack `live/legacy`'
  editor.becomes(consequences, { takes_over }, 'the new resource')
end)
