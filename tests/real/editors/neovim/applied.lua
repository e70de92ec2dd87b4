-- Realms, tags, duplicates and the ignore comment, on the states of real applies. No file is saved.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local OWN = 'applied/a/own.tf'

---@param file string
---@param expected string[] the severity and the code of each diagnostic
local function expect(file, expected)
  local buffer = vim.fn.bufadd(editor.root .. '/' .. file)
  editor.becomes(function()
    return vim.tbl_map(function(diagnostic)
      return vim.diagnostic.severity[diagnostic.severity] .. ' ' .. diagnostic.code
    end, vim.diagnostic.get(buffer))
  end, expected, file)
end

--- Types a new line below another one, and deletes it after its diagnostic has appeared.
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

  try_line(2, 'tags = { "gantrycd:resource-identity-realm" = "a/b" }', 'ERROR malformed-realm')
  try_line(5, 'tags = { "gantrycd:resource-identity-realm" = "a" }', 'WARN untaggable-type')
  try_line(3, 'resource "aws_sns_topic" "new" { name = "shipping" }', duplicate)

  editor.open('applied/b/main.tf')
  vim.cmd.vsplit()
  editor.open('applied/a/main.tf')
  expect('applied/a/main.tf', { duplicate })
  expect('applied/b/main.tf', { duplicate })
  vim.lsp.buf.code_action({ apply = true, filter = function(action) return vim.startswith(action.title, 'Ignore') end })
  expect('applied/a/main.tf', {})
  expect('applied/b/main.tf', {})
end)
