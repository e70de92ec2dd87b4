-- Tests hover, diagnostics and go to definition in Terragrunt units whose state `refresh` has fetched.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local UNIT = 'live/app/terragrunt.hcl'

editor.run(function()
  local client = editor.open(UNIT, 'hcl')
  editor.go(3, 2)
  local hover = 'The unit `live/app` manages 0 known objects.'
  editor.becomes(function() return editor.hover(client) end, hover, 'the hover')

  -- Misspell the output in `dependency.network.outputs.vpc_id`, correct it, and go to its definition.
  editor.go(10, 40)
  editor.type('Ax<Esc>')
  editor.becomes(editor.diagnostics, { UNIT .. ' 10:38-10:45 warning missing-output' }, 'the unsaved name')
  editor.type('x')
  editor.becomes(editor.diagnostics, {}, 'the corrected name')
  vim.lsp.buf.definition()
  editor.becomes(editor.here, 'modules/network/main.tf 1:0', 'the output')

  -- Deleting the output is reported in both units.
  editor.type('dd')
  editor.becomes(editor.diagnostics, {
    UNIT .. ' 10:38-10:44 warning missing-output',
    'modules/network/main.tf 1:0-1:0 error breaks-reader',
  }, 'the deleted output')
end)
