-- Tests that the "fix all" action applies every safe fix in a file, and that severities follow edits to `gantrycd.hcl`.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local FILE = 'live/legacy/mistakes.tf'

local function lines()
  return vim.api.nvim_buf_get_lines(0, 0, -1, false)
end

--- Returns the zero-based line, code and severity of each diagnostic in the current buffer.
local function diagnostics()
  local all = vim.tbl_map(function(diagnostic)
    return ('%d %s %s'):format(diagnostic.lnum, diagnostic.code, diagnostic.severity)
  end, vim.diagnostic.get(0))
  table.sort(all)
  return all
end

editor.run(function()
  local file = assert(io.open(editor.root .. '/' .. FILE, 'wb'))
  file:write(table.concat({
    '# gantrycd.resource-identity: ignore=true',
    'resource "aws_sqs_queue" "one" {}',
    'resource "aws_sqs_queue" "two" {',
    '  tags = {',
    '    Name                         = "é"',
    '    "gantrycd:resource-identity" = null',
    '  }',
    '}',
    'resource "aws_sqs_queue" "three" {',
    '  tags = { "gantrycd:resource-identity-relam" = "two words" }',
    '}',
    'resource "aws_sqs_queue" "four" {',
    '  tags = { "gantrycd:resource-identity-realm" = "two words" }',
    '}',
  }, '\r\n') .. '\r\n')
  file:close()
  editor.open(FILE)
  local E, W, H = vim.diagnostic.severity.ERROR, vim.diagnostic.severity.WARN, vim.diagnostic.severity.HINT
  local mistakes = {
    '0 malformed-ignore ' .. W,
    '12 malformed-realm ' .. E,
    '5 bare-null ' .. W,
    '9 unknown-gantrycd-tag ' .. W,
  }
  editor.becomes(diagnostics, mistakes, 'the diagnostics')

  vim.lsp.buf.code_action({ apply = true, context = { only = { 'source.fixAll.gantrycd' } } })
  editor.becomes(lines, {
    '# gantrycd:resource-identity: ignore=true',
    'resource "aws_sqs_queue" "one" {}',
    'resource "aws_sqs_queue" "two" {',
    '  tags = {',
    '    Name                         = "é"',
    '    "gantrycd:resource-identity" = "null"',
    '  }',
    '}',
    'resource "aws_sqs_queue" "three" {',
    '  tags = { "gantrycd:resource-identity-realm" = "two words" }',
    '}',
    'resource "aws_sqs_queue" "four" {',
    '  tags = { "gantrycd:resource-identity-realm" = "two words" }',
    '}',
  }, 'the text with all safe fixes')
  local left = { '12 malformed-realm ' .. E, '9 malformed-realm ' .. E }
  editor.becomes(diagnostics, left, 'the diagnostics after the fixes')
  vim.cmd('write')
  local written = editor.read(FILE)
  editor.equal(select(2, written:gsub('\r\n', '')), 14, 'the number of CRLF line ends')

  -- A new severity takes effect even before `gantrycd.hcl` is saved.
  local mistakes_buffer = vim.api.nvim_get_current_buf()
  vim.cmd.edit(editor.root .. '/gantrycd.hcl')
  vim.api.nvim_buf_set_lines(0, 0, -1, false, { 'checks {', '  malformed-realm = "hint"', '}' })
  vim.api.nvim_set_current_buf(mistakes_buffer)
  left = { '12 malformed-realm ' .. H, '9 malformed-realm ' .. H }
  editor.becomes(diagnostics, left, 'the diagnostics with the new severity')
end)
