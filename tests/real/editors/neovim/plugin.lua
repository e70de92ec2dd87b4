-- Tests the plugin's status, code lenses, commands, health check and help, with its default options.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local DATA = 'live/web/data.tf'
local OWNER = 'live/account/dns.tf'
local WORKERS = 'emulators/alice/workers.tf'

local here = editor.here

local function lenses()
  return vim.tbl_map(function(it)
    return it.command and it.command.title or 'unresolved'
  end, editor.lenses())
end

--- Collects all notifications from now on.
local function collect_messages()
  local messages = {}
  vim.notify = function(text) table.insert(messages, text) end
  return messages
end

editor.run(function()
  local messages = collect_messages()
  local gantrycd = require('gantrycd')
  editor.equal(gantrycd.status(), '', 'the status before anything runs')
  vim.cmd.GantrycdExplain()
  editor.equal(messages, {
    'gantrycd: the server is not running; see :checkhealth gantrycd',
  }, 'the message without a server')

  local client = editor.open(DATA)
  editor.equal(client.config.root_dir, editor.root, 'the root')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics')
  editor.becomes(gantrycd.status, '8 stacks, 2 duplicates', 'the status')

  local server = require('gantrycd.server')
  server.status.failure = 'no thread'
  editor.equal(gantrycd.status(), 'gantrycd: analysis failed', 'the status after a failure')
  server.status.failure = nil

  -- The status puts breaking changes first. This edit changes the name of a shared bucket.
  editor.open('live/legacy/main.tf')
  vim.api.nvim_buf_set_text(0, 4, 12, 4, 12, { 'new-' })
  local function harm() return gantrycd.status():match('^[^,]*') end
  editor.becomes(harm, 'next apply: 1 deletion', 'the status with a breaking change')
  vim.cmd.edit({ bang = true })
  editor.becomes(harm, '8 stacks', 'the status after reverting')

  -- Code lenses follow changes to another stack's state, without a keystroke.
  local function first_lens() return lenses()[1] end
  local state = editor.root .. '/live/account/terraform.tfstate'
  local recorded = vim.fn.readfile(state)
  editor.becomes(first_lens, 'also managed by live/account', 'the lens')
  vim.fn.writefile({ '{"version": 4, "lineage": "new", "resources": []}' }, state)
  local function count_lenses_and_headlines()
    local headlines = vim.api.nvim_buf_get_extmarks(0, vim.api.nvim_create_namespace('gantrycd.harm'), 0, -1, {})
    return { #lenses(), #headlines }
  end
  editor.becomes(count_lenses_and_headlines, { 0, 1 }, 'the headline that replaces the lens')
  vim.fn.writefile(recorded, state)
  editor.becomes(first_lens, 'also managed by live/account', 'the lens for the old state')
  editor.open(DATA)

  -- Running a data source's code lens opens the resource that it reads.
  editor.becomes(function() return #lenses() end, 2, 'the lenses')
  editor.go(1, 0)
  editor.becomes(lenses, {
    'owned by live/account → aws_acm_certificate.wildcard',
    'owned by live/account → aws_route53_zone.public',
  }, 'the lenses')
  vim.lsp.codelens.run()
  editor.becomes(here, OWNER .. ' 6:0', 'where the owner is')

  -- An explanation opens in a new, read-only window.
  vim.cmd.GantrycdExplain('aws_sqs_queue.orders')
  editor.becomes(function() return vim.bo.buftype end, 'nofile', 'the kind of the window')
  local text = table.concat(vim.api.nvim_buf_get_lines(0, 0, -1, false), '\n')
  editor.equal(text:find('aws_sqs_queue.orders', 1, true) ~= nil, true, 'whether the resource is explained')
  editor.equal(vim.bo.modifiable, false, 'whether the text can be changed')
  editor.type('q')
  editor.becomes(here, OWNER .. ' 6:0', 'the position before the explanation')
  vim.cmd.GantrycdExplain('aws_sqs_queue.nowhere')
  editor.becomes(function() return #messages end, 2, 'the number of messages after an unknown resource')

  -- The graph opens in the browser.
  local opened = ''
  vim.ui.open = function(uri)
    opened = uri
    return vim.system({ 'true' })
  end
  vim.cmd.GantrycdGraph()
  editor.becomes(function() return vim.endswith(opened, '.html') end, true, 'whether the graph opens')

  -- `:GantrycdIgnoreAll` ignores every resource that `default_tags` don't reach.
  editor.open(WORKERS)
  local unreached = function()
    return #vim.diagnostic.get(0, { severity = vim.diagnostic.severity.INFO })
  end
  editor.becomes(unreached, 1, 'the number of unreached resources')
  vim.cmd.GantrycdIgnoreAll()
  editor.becomes(unreached, 0, 'the number of unreached resources after the command')
  local lines = table.concat(vim.api.nvim_buf_get_lines(0, 0, -1, false), '\n')
  editor.equal(lines:find('# gantrycd:resource-identity: ignore=true', 1, true) ~= nil, true, 'the comment')
  vim.cmd.GantrycdIgnoreAll()
  editor.becomes(function() return messages[3] end, 'gantrycd: found no resource to ignore in this file', 'the message')

  -- A killed server can be restarted.
  local first = editor.processes()[1]
  vim.uv.kill(first, 'sigkill')
  editor.becomes(function() return #vim.lsp.get_clients({ name = 'gantrycd' }) end, 0, 'the killed server')
  editor.equal(gantrycd.status(), '', 'the status without a server')
  editor.becomes(editor.diagnostics, {}, 'the diagnostics without a server')
  vim.cmd.GantrycdRestart()
  editor.becomes(function()
    local now = vim.lsp.get_clients({ name = 'gantrycd', bufnr = 0 })
    return #now == 1 and editor.processes()[1] ~= first
  end, true, 'whether a new server runs')
  editor.becomes(function() return #gantrycd.status() > 0 end, true, 'the status')

  -- The server doesn't attach to other HCL files.
  vim.cmd.edit(editor.root .. '/other.hcl')
  vim.bo.filetype = 'hcl'
  editor.equal(#vim.lsp.get_clients({ bufnr = 0 }), 0, 'servers of another HCL file')

  vim.cmd.checkhealth('gantrycd')
  local health = table.concat(vim.api.nvim_buf_get_lines(0, 0, -1, false), '\n')
  editor.equal(health:find('gantrycd%-ls %d+%.%d+%.%d+: /') ~= nil, true, health)
  editor.equal(health:find('ERROR', 1, true), nil, health)
  vim.cmd.GantrycdLog()
  editor.equal(vim.fn.expand('%:t'), 'lsp.log', 'the log')
  -- `:help` fails if one of these tags is missing.
  for _, name in ipairs({ 'gantrycd', ':GantrycdRefresh', ':GantrycdIgnoreAll', 'gantrycd-status' }) do
    vim.cmd.help(name)
  end
end)
