-- The user commands, `:Gantrycd…`.

local server = require('gantrycd.server')

local M = {}

local function notify(text, level)
  vim.notify('gantrycd: ' .. text, level or vim.log.levels.INFO)
end

--- Runs a command of the server, then calls `on_answer` with the answer. Notifies the user of errors.
local function execute(command, argument, on_answer)
  local client = server.client()
  if not client then
    notify('the server is not running; see :checkhealth gantrycd', vim.log.levels.WARN)
    return
  end
  local provider = client.server_capabilities.executeCommandProvider or {}
  if not vim.tbl_contains(provider.commands or {}, command) then
    notify('this command needs a newer gantrycd-ls', vim.log.levels.WARN)
    return
  end
  local params = { command = command, arguments = { argument } }
  server.call(client, 'request', 'workspace/executeCommand', params, function(err, answer)
    if err then
      notify(err.message, vim.log.levels.ERROR)
    elseif on_answer then
      on_answer(answer)
    end
  end)
end

--- Shows a read-only text in a new window. `q` closes it.
local function open_window(title, text, root)
  vim.cmd('botright new')
  local buffer = vim.api.nvim_get_current_buf()
  vim.bo[buffer].buftype = 'nofile'
  vim.bo[buffer].bufhidden = 'wipe'
  vim.bo[buffer].swapfile = false
  -- fails if another window has the same title
  pcall(vim.api.nvim_buf_set_name, buffer, 'gantrycd://' .. title)
  vim.api.nvim_buf_set_lines(buffer, 0, -1, false, vim.split(vim.trim(text), '\n'))
  vim.bo[buffer].modifiable = false
  if root then
    -- `gf` finds the paths in the text
    vim.bo[buffer].path = vim.uri_to_fname(root)
  end
  vim.keymap.set('n', 'q', '<cmd>close<cr>', { buffer = buffer })
end

--- Shows everything known about a resource: the one at the cursor, unless a subject is given.
function M.explain(subject)
  local query = { subject = subject }
  if not subject or subject == '' then
    local client = server.client()
    local params = vim.lsp.util.make_position_params(0, client and client.offset_encoding or 'utf-16')
    query = { uri = params.textDocument.uri, position = params.position }
  end
  execute('gantrycd.explain', query, function(answer)
    if answer.text then
      open_window(answer.title, answer.text, answer.root)
    else
      notify(answer.why)
    end
  end)
end

--- Opens the graph of all stacks, or of one and its neighbours, in a browser.
function M.graph(stack)
  execute('gantrycd.showGraph', { format = 'html', open = true, stack = stack ~= '' and stack or nil })
end

--- Fetches in the repository of the current buffer. A buffer that the server does not read names none.
---@param argument table
local function fetch_here(argument)
  if vim.lsp.get_clients({ name = server.NAME, bufnr = 0 })[1] then
    argument.uri = vim.uri_from_bufnr(0)
  end
  execute('gantrycd.refresh', argument)
end

--- Fetches states of the named stacks, of `all` or of `changed` ones. The server reports the result.
function M.refresh(names)
  local first = names[1] or 'changed'
  local is_group = #names <= 1 and (first == 'all' or first == 'changed')
  fetch_here({ stacks = is_group and first or names })
end

--- Adds an ignore comment to every resource of the buffer that the stack's default_tags do not reach.
function M.ignore_all()
  local unreached = vim.tbl_filter(function(diagnostic)
    return diagnostic.code == 'declaration-does-not-reach'
      or diagnostic.source == 'gantrycd' and diagnostic.message:find('does not reach', 1, true) ~= nil
  end, vim.diagnostic.get(0))
  if #unreached == 0 then
    notify('default_tags reach every resource in this file')
    return
  end
  local title = #unreached > 1 and 'Ignore all ' or 'Ignore '
  local start, is_found = { unreached[1].lnum + 1, 0 }, false
  vim.lsp.buf.code_action({
    apply = true,
    context = { only = { 'quickfix' }, diagnostics = {} },
    range = { start = start, ['end'] = start },
    -- `apply` needs exactly one action
    filter = function(action)
      local is_wanted = not is_found and vim.startswith(action.title, title)
      is_found = is_found or is_wanted
      return is_wanted
    end,
  })
end

--- Renames the name at the cursor with this server alone. Without a new name, Neovim asks for one.
function M.rename(new_name)
  vim.lsp.buf.rename(new_name ~= '' and new_name or nil, { name = server.NAME })
end

--- Stops all servers, and starts them again for their buffers.
function M.restart()
  local clients = vim.lsp.get_clients({ name = server.NAME })
  local buffers = {}
  for _, client in ipairs(clients) do
    vim.list_extend(buffers, vim.tbl_keys(client.attached_buffers))
    server.call(client, 'stop')
  end
  local function have_stopped() return #vim.lsp.get_clients({ name = server.NAME }) == 0 end
  if not vim.wait(5000, have_stopped, 20) then
    for _, client in ipairs(clients) do
      server.call(client, 'stop', true)
    end
    vim.wait(1000, have_stopped, 20)
  end
  vim.iter(#buffers > 0 and buffers or { vim.api.nvim_get_current_buf() }):each(server.start)
end

--- Fetches all states, also those of Terraform workspaces. `answer` is `keep`, `once`, `never` or empty.
---@param answer string
function M.fetch(answer)
  fetch_here({ workspaces = 'all', answer = answer ~= '' and answer or nil })
end

--- Repeats the failed fetches. With `force`, replaces the stored states that their backends contradict.
---@param force boolean
function M.retry(force)
  fetch_here({ stacks = force and 'outdated' or 'failed', workspaces = 'all', force = force })
end

function M.create()
  local command = vim.api.nvim_create_user_command
  command('GantrycdFetch', function(call) M.fetch(call.args) end, {
    nargs = '?',
    complete = function() return { 'keep', 'once', 'never' } end,
    desc = 'Fetch state for this repository using your credentials; "keep" also keeps it current',
  })
  command('GantrycdRetry', function(call) M.retry(call.bang) end, {
    bang = true,
    desc = 'Retry failed fetches; with !, overwrite cached state that conflicts with the backend',
  })
  command('GantrycdRefresh', function(call) M.refresh(call.fargs) end, {
    nargs = '*',
    complete = function() return { 'all', 'changed' } end,
    desc = 'Fetch remote state for the given stacks',
  })
  command('GantrycdModules', function() fetch_here({ states = false }) end, {
    desc = 'Download remote modules, without cloud credentials',
  })
  command('GantrycdGraph', function(call) M.graph(call.args) end, {
    nargs = '?',
    desc = 'Show dependencies and duplicates between stacks in a browser',
  })
  command('GantrycdExplain', function(call) M.explain(call.args) end, {
    nargs = '?',
    desc = 'Explain the resource at the cursor, or a given address or ARN',
  })
  command('GantrycdIgnoreAll', M.ignore_all, {
    desc = 'Ignore every resource in this file that default_tags do not reach',
  })
  command('GantrycdRename', function(call) M.rename(call.args) end, {
    nargs = '?',
    desc = 'Rename the symbol at the cursor in all stacks, adding a moved block where needed',
  })
  command('GantrycdRestart', M.restart, { desc = 'Restart the server' })
  command('GantrycdLog', function() vim.cmd.tabedit(require('vim.lsp.log').get_filename()) end, {
    desc = 'Open the LSP log',
  })
end

return M
