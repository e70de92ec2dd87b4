-- Tests that deleting a topic that another repository reads produces a warning that names the repository, and links to
-- its data source.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local expected = vim.json.decode(editor.read('.git/expected.json'))
vim.api.nvim_set_var('gantrycd', { settings = { index = { server = expected.server } } })

local function titles()
  local describe = function(it) return vim.diagnostic.severity[it.severity] .. ' ' .. it.message:match('[^\n]*') end
  return vim.tbl_map(describe, vim.diagnostic.get(0))
end

editor.run(function()
  local client = editor.open('live/sales/main.tf')
  -- The topic is on lines 7 to 9.
  editor.go(6, 0)
  local has_link = function() return (editor.hover(client) or ''):find(expected.link, 1, true) ~= nil end
  editor.becomes(has_link, true, 'the link in the hover')

  vim.cmd('7,9delete')
  local title = 'WARN The next apply destroys a topic that stack `live/orders in github.com/acme/orders` reads'
    .. ' (`aws_sns_topic.sales` was deleted)'
  editor.becomes(titles, { title }, 'the diagnostics after the deletion')

  local opened
  vim.ui.open = function(url) -- luacheck: ignore 122
    opened = url
    return {}
  end
  editor.go(6, 0)
  vim.lsp.buf.code_action({ apply = true, filter = function(it) return it.title:match('^Open the other stack') end })
  editor.becomes(function() return opened end, expected.link, 'the page in the browser')
end)
