-- Tests that diagnostics follow changes to a state file on disk.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local STATE = 'live/legacy/terraform.tfstate'

editor.run(function()
  local client = editor.open('live/legacy/main.tf')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics')
  local state = editor.read(STATE)

  -- In another partition, the bucket is no longer a duplicate.
  editor.replace(STATE, (state:gsub('arn:aws:s3:', 'arn:aws-cn:s3:')))
  local without = editor.example_but('live/')
  editor.becomes(editor.diagnostics, without, 'the diagnostics of another bucket')

  editor.replace(STATE, state)
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics of the old state')

  -- A truncated state is reported, and the last readable one stays in use.
  editor.replace(STATE, state:sub(1, #state / 2))
  local unreadable = { 'live/legacy/alerts.tf 0:0-0:35 warning unreadable-state' }
  local with = editor.example_but('nothing', unreadable)
  editor.becomes(editor.diagnostics, with, 'the diagnostics of a truncated state')
  editor.go(3, 0)
  local hover = editor.hover(client)
  if not hover:find('Identity `arn:aws:s3:::example-shop-uploads-eu-west-1`', 1, true) then
    error(hover)
  end

  editor.replace(STATE, state)
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics of the whole state')

  -- Disabling the server stops it.
  vim.lsp.enable('gantrycd', false)
  editor.becomes(function() return #vim.lsp.get_clients() end, 0, 'servers')
  editor.becomes(editor.processes, {}, 'processes')
  -- Without the plugin, Neovim 0.12 keeps the diagnostics of files that were never open.
  editor.becomes(function() return vim.diagnostic.get(0) end, {}, 'the diagnostics without a server')
end)
