-- Tests that the ignore quick fix inserts its comment and clears the finding, and isn't offered again afterwards.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local FILE = 'emulators/alice/main.tf'
local HEADER = 'resource "aws_kms_alias" "app" {'
local COMMENT = '# gantrycd:resource-identity: ignore=true'

local function lines(first, last)
  return vim.api.nvim_buf_get_lines(0, first, last, false)
end

editor.run(function()
  local client = editor.open(FILE)
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics')
  local before = editor.read(FILE)

  -- Zero-based line 5 is the header of the duplicate alias.
  editor.go(5, 3)
  editor.equal(editor.action_titles(client), { 'Ignore aws_kms_alias.app with a comment' }, 'the fixes')
  vim.lsp.buf.code_action({ apply = true })
  editor.becomes(function() return lines(5, 7) end, { COMMENT, HEADER }, 'the text')
  local without_alias = editor.example_but('main.tf 5:0%-5:30')
  editor.becomes(editor.diagnostics, without_alias, 'the diagnostics after the fix')

  for _, position in ipairs({ { 5, 0 }, { 5, 20 }, { 6, 0 }, { 6, 20 } }) do
    editor.go(position[1], position[2])
    editor.equal(editor.action_titles(client), {}, 'the fixes after the fix')
  end
  editor.equal(editor.read(FILE), before, 'the file before it is written')
  vim.cmd('write')
  local after = before:gsub(vim.pesc(HEADER), function(it) return COMMENT .. '\n' .. it end)
  editor.equal(editor.read(FILE), after, 'the file after it was written')

  -- After an undo, the fix is available again. It also matches the block's indentation.
  vim.cmd('undo')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics after the undo')
  editor.go(5, 0)
  editor.type('i    <Esc>')
  local indented = editor.example_but('alice/main.tf', {
    'emulators/alice/main.tf 5:4-5:34 error duplicate-identity',
  })
  editor.becomes(editor.diagnostics, indented, 'the diagnostics of the indented block')
  editor.go(5, 33)
  vim.lsp.buf.code_action({ apply = true })
  local expected = { '    ' .. COMMENT, '    ' .. HEADER }
  editor.becomes(function() return lines(5, 7) end, expected, 'the indented text')
  editor.becomes(editor.diagnostics, without_alias, 'the diagnostics after the second fix')

  -- The queue has no finding, so the comment is only offered as a refactoring.
  editor.go(11, 0)
  vim.lsp.buf.code_action({ apply = true, context = { only = { 'quickfix' } } })
  vim.lsp.buf.code_action({ apply = true, context = { only = { 'refactor.rewrite' } } })
  local queue = 'resource "aws_sqs_queue" "orders" {'
  editor.becomes(function() return lines(11, 13) end, { COMMENT, queue }, 'the refactored text')
end)
