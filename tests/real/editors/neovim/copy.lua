-- Tests a resource that is copied to another stack whose account is unknown. The "same account" quick fix turns the
-- note into a duplicate, and a single `:w` creates `gantrycd.hcl`.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

editor.run(function()
  local client = editor.open('b/main.tf')
  editor.type('Oresource "aws_iam_user" "ci" { name = "deploy" }<Esc>')
  editor.becomes(editor.diagnostics, { 'b/main.tf 0:0-0:28 information unknown-scope' }, 'the note')
  editor.go(0, 12)
  assert(editor.hover(client):find('<account>:user/deploy', 1, true), editor.hover(client))

  vim.lsp.buf.code_action({ apply = true, filter = function(it) return it.title:find('the same account') end })
  local errors = { 'a/user.tf 0:0-0:28 error duplicate-identity', 'b/main.tf 0:0-0:28 error duplicate-identity' }
  editor.becomes(editor.diagnostics, errors, 'the findings after the fix')
  vim.cmd.write()
  editor.becomes(function() return vim.fn.getfsize(editor.root .. '/gantrycd.hcl') > 0 end, true, 'the saved settings')
  assert(editor.read('gantrycd.hcl'):find('scopes = { aws = "a" }', 1, true))
end)
