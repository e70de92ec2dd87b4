-- Defines the `:Gantrycd…` commands, most of which send a request to the server.

local server = require('gantrycd.server')

local M = {}

local IGNORE_UNREACHED = 'source.ignoreUnreached.gantrycd'

local function notify(text, level)
  require('gantrycd.notice').show('gantrycd: ' .. text, level)
end

--- Returns the client if the server is running. Otherwise, tells the user and returns nil.
local function find_client()
  local client = server.client()
  if not client then
    notify('the server is not running; see :checkhealth gantrycd', vim.log.levels.WARN)
  end
  return client
end

--- Sends a request and passes the result to `on_answer`, or shows the error.
---@param method string
---@param params table
---@param on_answer fun(answer: any)?
local function request(client, method, params, on_answer)
  server.call(client, 'request', method, params, function(err, answer)
    if err then
      notify(err.message, vim.log.levels.ERROR)
    elseif on_answer then
      on_answer(answer)
    end
  end)
end

--- Runs a command on the server and passes the result to `on_answer`.
local function execute(command, argument, on_answer)
  local client = find_client()
  if client then
    request(client, 'workspace/executeCommand', { command = command, arguments = { argument } }, on_answer)
  end
end

--- Shows read-only text in a new window, which `q` closes.
local function open_window(title, text, root)
  vim.cmd('botright new')
  local buffer = vim.api.nvim_get_current_buf()
  vim.bo[buffer].buftype = 'nofile'
  vim.bo[buffer].bufhidden = 'wipe'
  vim.bo[buffer].swapfile = false
  -- Naming the buffer fails if another one has the same title, which is harmless.
  pcall(vim.api.nvim_buf_set_name, buffer, 'gantrycd://' .. title)
  vim.api.nvim_buf_set_lines(buffer, 0, -1, false, vim.split(vim.trim(text), '\n'))
  vim.bo[buffer].modifiable = false
  if root then
    -- Paths in the text are relative to the root, so let `gf` look there.
    vim.bo[buffer].path = vim.uri_to_fname(root)
  end
  vim.keymap.set('n', 'q', '<cmd>close<cr>', { buffer = buffer })
end

--- Explains `subject`, such as an address or an ARN, or the resource at the cursor if it's empty.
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

--- Opens the graph in a browser. It shows `stack` and its neighbors, or all stacks if that is empty.
function M.graph(stack)
  execute('gantrycd.showGraph', { format = 'html', open = true, stack = stack ~= '' and stack or nil })
end

--- Runs a fetch for the current buffer's repository. If the server isn't attached to the buffer, it decides which
--- repositories to fetch.
---@param argument table
local function fetch_here(argument)
  if vim.lsp.get_clients({ name = server.NAME, bufnr = 0 })[1] then
    argument.uri = vim.uri_from_bufnr(0)
  end
  execute('gantrycd.refresh', argument)
end

--- Fetches state for the named stacks, or for `all` or the `changed` ones. The server reports the result.
function M.refresh(names)
  local first = names[1] or 'changed'
  local is_group = #names <= 1 and (first == 'all' or first == 'changed')
  fetch_here({ stacks = is_group and first or names })
end

--- Adds an ignore comment to every resource in the buffer that the stack's `default_tags` don't reach.
function M.ignore_all()
  local client = find_client()
  if not client then
    return
  end
  local start = { line = 0, character = 0 }
  local params = {
    textDocument = vim.lsp.util.make_text_document_params(),
    range = { start = start, ['end'] = start },
    context = { only = { IGNORE_UNREACHED }, diagnostics = {} },
  }
  local function apply(action) vim.lsp.util.apply_workspace_edit(action.edit, client.offset_encoding) end
  request(client, 'textDocument/codeAction', params, function(actions)
    local action = actions and actions[1]
    if not action then
      notify('found no resource to ignore in this file')
    elseif action.edit then
      apply(action)
    else
      request(client, 'codeAction/resolve', action, apply)
    end
  end)
end

--- Renames the symbol at the cursor, leaving out other language servers. If `new_name` is empty, Neovim prompts for it.
function M.rename(new_name)
  vim.lsp.buf.rename(new_name ~= '' and new_name or nil, { name = server.NAME })
end

--- Restarts the server and reattaches its buffers. A server that doesn't stop within five seconds is killed.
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
  server.is_outdated = false
  vim.iter(#buffers > 0 and buffers or { vim.api.nvim_get_current_buf() }):each(server.start)
end

--- Fetches state for every stack and Terraform workspace. `answer` responds to the fetch prompt with `keep`, `once` or
--- `never`, and may be empty.
---@param answer string
function M.fetch(answer)
  fetch_here({ workspaces = 'all', answer = answer ~= '' and answer or nil })
end

--- Retries the fetches that failed. With `force`, it instead overwrites cached state that conflicts with the backend.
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
