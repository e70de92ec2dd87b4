-- Tests the checks for realms, tags and duplicates, and the ignore comment, against the state from real applies. The
-- workspace is in ../applied.txt, and no file is saved.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local OWN = 'applied/a/own.tf'

--- Waits until `file` has exactly these diagnostics.
---@param file string
---@param expected string[] the severity and code of each diagnostic
local function expect(file, expected)
  local buffer = vim.fn.bufadd(editor.root .. '/' .. file)
  editor.becomes(function()
    return vim.tbl_map(function(diagnostic)
      return vim.diagnostic.severity[diagnostic.severity] .. ' ' .. diagnostic.code
    end, vim.diagnostic.get(buffer))
  end, expected, file)
end

--- Types `text` below line `line` (counted from 1), waits for the `expected` diagnostic, and deletes the text again.
---@param line integer
---@param text string
---@param expected string
local function try_line(line, text, expected)
  editor.type(('%dGo%s<Esc>'):format(line, text))
  expect(OWN, { expected })
  editor.type('dd')
  expect(OWN, {})
end

editor.run(function()
  local duplicate = 'ERROR duplicate-identity'
  local client = editor.open(OWN)
  expect('applied/a/call.tf', { duplicate })
  expect('applied/b/call.tf', { duplicate })
  local hover = editor.hover(client)
  assert(hover:find('arn:aws:sns:eu-west-1:123456789012:billing', 1, true), hover)

  -- Line 2 is inside a topic, line 5 is inside a dashboard (which has no tags), and line 3 is between the two.
  try_line(2, 'tags = { "gantrycd:resource-identity-realm" = "a/b" }', 'ERROR malformed-realm')
  try_line(5, 'tags = { "gantrycd:resource-identity-realm" = "a" }', 'WARN untaggable-type')
  try_line(3, 'resource "aws_sns_topic" "new" { name = "shipping" }', duplicate)

  -- Ignoring one side of a duplicate clears the finding on both.
  editor.open('applied/b/main.tf')
  vim.cmd.vsplit()
  editor.open('applied/a/main.tf')
  expect('applied/a/main.tf', { duplicate })
  expect('applied/b/main.tf', { duplicate })
  vim.lsp.buf.code_action({ apply = true, filter = function(action) return vim.startswith(action.title, 'Ignore') end })
  expect('applied/a/main.tf', {})
  expect('applied/b/main.tf', {})
end)
