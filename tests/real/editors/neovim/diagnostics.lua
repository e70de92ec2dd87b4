-- Tests that Neovim receives all diagnostics for the example workspace, even for files that aren't open.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

editor.run(function()
  local client = editor.open('emulators/alice/main.tf')
  editor.equal(client.offset_encoding, 'utf-8', 'the unit of positions')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics')

  -- Neovim drops a file's diagnostics when reloading it, so the server has to send them again.
  vim.cmd('edit!')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics of a reloaded file')
  vim.cmd('bdelete')
  editor.open('emulators/alice/main.tf')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics of a file opened again')

  -- A new file is checked before it's saved, and its diagnostics disappear along with its buffer.
  editor.open('emulators/bob/locals.tofu')
  editor.type('i# gantrycd:resource-identity: ignore=true<CR>locals {}<Esc>')
  local with = editor.example_but('nothing', {
    'emulators/bob/locals.tofu 0:2-0:41 warning misplaced-ignore',
  })
  editor.becomes(editor.diagnostics, with, 'the diagnostics of a new file')
  vim.cmd('bdelete!')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics without the new file')
end)
