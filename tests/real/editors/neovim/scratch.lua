-- Tests that the diagnostic, hover and quick fix for a duplicate work without Git, a backend or state.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

editor.run(function()
  vim.fn.delete(editor.root .. '/.git', 'd')
  editor.equal(vim.fn.readdir(editor.root), { 'a', 'b' }, 'the workspace')
  local client = editor.open('a/main.tf')
  editor.becomes(editor.diagnostics, {
    'a/main.tf 0:0-0:33 information duplicate-identity',
    'b/main.tf 0:0-0:33 information duplicate-identity',
  }, 'the diagnostics')
  editor.go(0, 3)
  editor.equal(editor.hover(client):match('arn:[^`]+'), 'arn:aws:s3:::acme-photos', 'the identity')
  vim.lsp.buf.code_action({ apply = true })
  editor.becomes(editor.diagnostics, {}, 'the diagnostics after the fix')
  editor.equal(vim.fn.getline(1), '# gantrycd:resource-identity: ignore=true', 'the first line')

  -- Without Git, the root is the working directory, as long as it contains the file but not the home directory.
  local function find_root()
    local found
    require('gantrycd.server').config().root_dir(0, function(root) found = root end)
    return found
  end
  editor.equal(find_root(), editor.root, 'the root')
  for _, home in ipairs({ editor.root, editor.root .. '/a' }) do
    vim.env.HOME = home
    editor.equal(find_root(), nil, 'the root at or above the home directory')
  end
  vim.cmd.cd('b')
  editor.equal(find_root(), nil, 'the root of a file outside the working directory')
end)
