-- Tests that the plugin stops a server that is older than itself, and asks for an upgrade once.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

editor.run(function()
  local messages = {}
  vim.notify = function(message) table.insert(messages, message) end -- luacheck: ignore 122
  local function count_clients() return #vim.lsp.get_clients({ name = 'gantrycd' }) end

  -- Make the plugin newer than the real server.
  local server = require('gantrycd.server')
  local version = server.VERSION
  server.VERSION = '99.0.0'
  local upgrade = ('gantrycd-ls %s is too old. Upgrade it to 99.0.0 or later'):format(version)
  vim.cmd.edit(editor.root .. '/a/main.tf')
  editor.becomes(function() return messages end, { upgrade }, 'the messages')
  editor.becomes(count_clients, 0, 'the number of servers')

  -- Opening another file doesn't start the server again.
  vim.cmd.edit(editor.root .. '/b/main.tf')
  editor.becomes(editor.processes, {}, 'the processes')
  vim.cmd.checkhealth('gantrycd')
  local health = table.concat(vim.api.nvim_buf_get_lines(0, 0, -1, false), '\n')
  editor.equal(health:find(upgrade, 1, true) ~= nil, true, health)

  -- Once the versions match, a restart is enough.
  server.VERSION = version
  vim.cmd.edit(editor.root .. '/b/main.tf')
  vim.cmd.GantrycdRestart()
  editor.becomes(function() return require('gantrycd').status() end, '2 stacks, 2 without state', 'the status')
  editor.equal(vim.tbl_filter(function(it) return it:find('too old') end, messages), { upgrade }, 'the messages')
end)
