-- Tests that a syntax error in a `.tfbackend` file is reported from disk, and cleared by an unsaved fix in its buffer.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local FILE = 'a/prod.tfbackend'

editor.run(function()
  editor.open('a/main.tf')
  editor.becomes(require('gantrycd').status, '1 stack, 1 without state', 'the status')
  editor.replace(FILE, 'key = "prod\n')
  editor.becomes(editor.diagnostics, { FILE .. ' 0:6-0:11 hint syntax' }, 'the diagnostics of the file on disk')

  editor.open(FILE, 'hcl')
  editor.type('A"<Esc>')
  editor.becomes(editor.diagnostics, {}, 'the diagnostics of the unsaved text')
end)
