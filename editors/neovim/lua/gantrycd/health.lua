-- Implements `:checkhealth gantrycd`, which checks the installation and details the server's latest status.

local server = require('gantrycd.server')

local M = {}

local health = vim.health

local function check_neovim()
  if vim.fn.has('nvim-0.10') == 1 then
    health.ok('Neovim ' .. tostring(vim.version()))
  else
    health.error('This plugin needs Neovim 0.10 or later')
  end
end

local function check_server()
  local command = server.command()[1]
  if vim.fn.executable(command) == 0 then
    health.error(('`%s` was not found'):format(command), {
      'Install gantrycd-ls from a release, or run `cargo install --debug --locked --path .` in its repository.',
      "If it is not on the PATH: vim.g.gantrycd = { cmd = { '/path/to/gantrycd-ls' } }",
    })
    return
  end
  local result = vim.system({ command, '--version' }, { text = true }):wait(5000)
  local version = vim.trim(result.stdout or ''):match('^gantrycd%-ls (%S+)')
  local outdated = version and server.describe_outdated(version)
  if result.code ~= 0 or not version then
    health.error(('`%s --version` failed: %s'):format(command, vim.trim(result.stderr or '')))
  elseif outdated then
    health.error(outdated, 'Then run :GantrycdRestart')
  else
    health.ok(('gantrycd-ls %s: %s'):format(version, vim.fn.exepath(command)))
  end
end

local UNITS = { { 86400, 'd' }, { 3600, 'h' }, { 60, 'min' } }

--- Formats the time elapsed since a Unix timestamp in its largest whole unit, such as `3 h`.
local function format_age(seconds)
  local age = os.time() - seconds
  for _, unit in ipairs(UNITS) do
    if age >= unit[1] then
      return math.floor(age / unit[1]) .. ' ' .. unit[2]
    end
  end
  return 'now'
end

local function report_numbers(status)
  if status.harm then
    health.info('Next apply: ' .. status.harm)
  end
  health.info(
    ('Stacks: %d, duplicates: %d, unreadable: %d'):format(status.stacks, status.duplicates, status.unreadable)
  )
  health.info(('Stacks without state: %d'):format(status.coverage.stacksWithoutState))
  health.info(('Resources compared: %d of %d'):format(status.coverage.compared, status.coverage.total))
  if type(status.oldestState) == 'number' then
    health.info('Oldest state: ' .. format_age(status.oldestState))
  end
  local index = status.index
  if index.state == 'unreachable' or index.state == 'denied' then
    local age = type(index.answered_at) == 'number' and format_age(index.answered_at) or 'none'
    health.warn(('Index %s, last response: %s'):format(index.state, age))
  end
end

local function check_clients()
  local clients = vim.lsp.get_clients({ name = server.NAME })
  if #clients == 0 then
    health.info('The server is not running. It starts when you open a .tf or .tofu file.')
  end
  for _, client in ipairs(clients) do
    local buffers = vim.tbl_count(client.attached_buffers)
    local root = client.config.root_dir
    if root then
      health.ok(('The server is running in %s, with %d open buffers'):format(root, buffers))
    else
      health.warn(
        'No workspace root was found, so directories outside a repository are not compared with each other',
        'Start Neovim in the directory that contains your stacks, or create an empty gantrycd.hcl there.'
      )
    end
  end
  if server.status and server.status.failure then
    health.error('The analysis failed, so findings may be outdated or missing: ' .. server.status.failure)
  elseif server.status then
    health.info(require('gantrycd').status())
    report_numbers(server.status)
    for _, base in ipairs(server.status.bases or {}) do
      local behind = base.commitsBehind > 0 and (' (commits behind: %d)'):format(base.commitsBehind) or ''
      health.info(('%s is compared with %s%s'):format(base.workspace, base.revision, behind))
    end
    if server.status.fetchFailure then
      health.warn(server.status.fetchFailure, 'Run :GantrycdRetry')
    end
    if server.status.notKeptCurrent then
      health.warn(server.status.notKeptCurrent.message, 'Run :GantrycdFetch')
    end
    for _, gap in ipairs(server.status.coverage.gaps) do
      health.warn('Not compared: ' .. gap)
    end
  end
end

--- Looks for OpenTofu or Terraform. They're only needed to fetch state from some backends, so their absence isn't an
--- error.
local function check_tools()
  for _, tool in ipairs({ 'tofu', 'terraform' }) do
    if vim.fn.executable(tool) == 1 then
      health.ok(('`%s` is available for fetching state'):format(tool))
      return
    end
  end
  health.info('Neither `tofu` nor `terraform` was found. `:GantrycdRefresh` needs one of them for some backends.')
end

function M.check()
  health.start('gantrycd')
  check_neovim()
  check_server()
  check_clients()
  check_tools()
end

return M
