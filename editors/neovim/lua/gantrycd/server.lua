-- Configures Neovim's LSP client for gantrycd-ls: which files start the server, where the workspace root is, and how
-- code lenses and status notifications are handled. `:help g:gantrycd` describes the options that are read here.

local M = {}

M.NAME = 'gantrycd'

--- The plugin's version. The server must be at least as new.
M.VERSION = '0.10.0'

M.FILETYPES = { 'terraform', 'terraform-vars', 'opentofu', 'opentofu-vars', 'hcl', 'json', 'yaml' }

--- The server's latest `gantrycd/status` notification, or nil before the first one and after the server exits.
M.status = nil

--- Whether the server turned out to be older than the plugin. If so, it stays stopped until `:GantrycdRestart`.
M.is_outdated = false

local ENDINGS = {
  '.tf', '.tofu', '.tf.json', '.tofu.json', '.tfvars', '.tfvars.json', '.tfbackend',
  '.tftest.hcl', '.tofutest.hcl', '.tfmock.hcl', '.tftest.json', '.tofutest.json',
}

local GITHUB_FILES = { '/%.github/settings%.hcl$', '/%.github/settings%.yml$', '/%.github/workflows/[^/]+%.ya?ml$' }

function M.option(name)
  return (vim.g.gantrycd or {})[name]
end

function M.command()
  return M.option('cmd') or { 'gantrycd-ls' }
end

local TERRAGRUNT_FILES = { 'terragrunt.hcl', 'terragrunt.hcl.json', 'terragrunt.stack.hcl', 'root.hcl' }

--- Returns whether a file might be part of a Terragrunt configuration. Included files can have any name, so we accept
--- any HCL file that has one of `TERRAGRUNT_FILES` in its own directory, in an ancestor, or a few levels further down.
local function may_be_for_terragrunt(path)
  if not (vim.endswith(path, '.hcl') or vim.endswith(path, '.hcl.json')) then
    return false
  end
  local function is_terragrunt(name) return vim.list_contains(TERRAGRUNT_FILES, vim.fs.basename(name)) end
  local function is_visible(name) return not vim.startswith(vim.fs.basename(name), '.') end
  return is_terragrunt(path)
    or vim.fs.root(path, TERRAGRUNT_FILES) ~= nil
    or vim.iter(vim.fs.dir(vim.fs.dirname(path), { depth = 4, skip = is_visible })):any(is_terragrunt)
end

--- Returns whether the server handles the file at `path`. The file type alone can't tell us, because most `hcl`, `json`
--- and `yaml` files have nothing to do with Terraform.
local function is_supported(path)
  return vim.fs.basename(path) == 'gantrycd.hcl'
    or may_be_for_terragrunt(path)
    or vim.iter(ENDINGS):any(function(ending) return vim.endswith(path, ending) end)
    or vim.iter(GITHUB_FILES):any(function(pattern) return vim.fs.normalize(path):match(pattern) ~= nil end)
end

--- Returns the working directory if it contains `path`, unless it's the home directory or one of its ancestors, which
--- are too large to search for stacks.
---@param path string
---@return string?
local function working_directory_around(path)
  ---@param directory string
  ---@param inner string
  ---@return boolean
  local function contains(directory, inner)
    return vim.startswith(vim.fs.normalize(inner) .. '/', (directory:gsub('/$', '')) .. '/')
  end
  local directory = vim.fs.normalize(vim.fn.getcwd())
  local home = vim.fn.resolve(vim.fn.expand('~'))
  return contains(directory, path) and not contains(directory, home) and directory or nil
end

--- Calls `start` with a buffer's workspace root, provided that the server handles the buffer and isn't outdated. The
--- root is the nearest directory with a `gantrycd.hcl`, falling back to the repository root and then to the working
--- directory. If there is no root, the server only reads the file's own directory.
---@param buffer integer
---@param start fun(root: string?)
local function with_root(buffer, start)
  local path = vim.api.nvim_buf_get_name(buffer)
  local is_file = vim.bo[buffer].buftype == '' and path ~= '' and not path:match('^%a[%w+.-]+://')
  if is_file and is_supported(path) and not M.is_outdated then
    start(vim.fs.root(path, 'gantrycd.hcl') or vim.fs.root(path, '.git') or working_directory_around(path))
  end
end

--- Returns whether a client can be reused. Its root doesn't matter: all open repositories share one server, so that
--- their stacks can be compared with each other.
---@param client { name: string }
---@return boolean
local function is_running_server(client)
  return client.name == M.NAME and not M.call(client, 'is_stopped')
end

--- Handles a code lens by jumping to its location, or by filling the quickfix list if it has several.
local function show_references(command, context)
  local locations = command.arguments[3] or {}
  local client = vim.lsp.get_client_by_id(context.client_id)
  if not client or #locations == 0 then
    return
  end
  if #locations == 1 then
    vim.lsp.util.show_document(locations[1], client.offset_encoding, { focus = true })
    return
  end
  local items = vim.lsp.util.locations_to_items(locations, client.offset_encoding)
  vim.fn.setqflist({}, ' ', { title = command.title, items = items })
  vim.cmd('botright copen')
end

--- Shows code lenses in a buffer and keeps them up to date.
local function show_lenses(client, buffer)
  if not client.server_capabilities.codeLensProvider or M.option('code_lens') == false then
    return
  end
  -- Neovim 0.12 refreshes lenses after edits by itself.
  if vim.lsp.codelens.enable then
    vim.lsp.codelens.enable(true, { bufnr = buffer })
    return
  end
  local function refresh() vim.lsp.codelens.refresh({ bufnr = buffer }) end
  vim.api.nvim_create_autocmd({ 'BufEnter', 'InsertLeave', 'TextChanged' }, {
    group = vim.api.nvim_create_augroup('gantrycd.lenses.' .. buffer, {}),
    buffer = buffer,
    callback = refresh,
  })
  refresh()
end

--- Works around a bug in Neovim 0.12.2, which mistakes the expired timer from an edit for a pending request, and so
--- never reloads the lenses of an edited buffer. Toggling the lenses off and on would avoid touching a private field,
--- but would make the text jump.
---@return nil
local function forget_expired_timers()
  for _, provider in pairs(vim.tbl_get(vim.lsp, '_capability', 'all', 'codelens', 'active') or {}) do
    if provider.timer and provider.timer:is_closing() then
      provider.timer = nil
    end
  end
end

--- Handles `workspace/codeLens/refresh`, which the server sends after fetching state, for example, by reloading the
--- lenses of every buffer.
---@param context { client_id: integer }
local function reload_lenses(err, result, context)
  local built_in = vim.lsp.handlers['workspace/codeLens/refresh']
  if built_in then
    forget_expired_timers()
    return built_in(err, result, context)
  end
  local client = vim.lsp.get_client_by_id(context.client_id)
  for buffer in pairs(client and client.attached_buffers or {}) do
    -- Send the request ourselves, because `vim.lsp.codelens.refresh` does nothing while an earlier one is pending.
    local params = { textDocument = vim.lsp.util.make_text_document_params(buffer) }
    M.call(client, 'request', 'textDocument/codeLens', params, vim.lsp.codelens.on_codelens, buffer)
  end
  return vim.NIL
end

--- Returns a message that asks for an upgrade if the server's `version` is older than the plugin, or else nil.
---@param version string
---@return string?
function M.describe_outdated(version)
  if vim.version.lt(version, M.VERSION) then
    return ('gantrycd-ls %s is too old. Upgrade it to %s or later'):format(version, M.VERSION)
  end
end

--- Stops a server that has just started if it's older than the plugin.
---@param result { serverInfo: { version: string } }
local function stop_if_outdated(client, result)
  local message = M.describe_outdated(result.serverInfo.version)
  if message then
    M.is_outdated = true
    M.call(client, 'stop')
    require('gantrycd.notice').show(message, vim.log.levels.WARN)
  end
end

--- Builds the client configuration for `vim.lsp`, and registers the command that code lenses run.
function M.config()
  vim.lsp.commands['gantrycd.showReferences'] = show_references
  local capabilities = vim.lsp.protocol.make_client_capabilities()
  capabilities.experimental = {
    gantrycd = {
      status = true,
      -- Ask for lenses that are already resolved, because Neovim 0.12.2 leaves a lens blank if a new list arrives while
      -- it's still resolving the previous one.
      resolvedLenses = vim.lsp.codelens.enable ~= nil,
      headlines = M.option('harm_lines') ~= false,
      saveFiles = M.option('save_edits') ~= false,
    },
  }
  capabilities.workspace.codeLens = { refreshSupport = M.option('code_lens') ~= false }
  return {
    name = M.NAME,
    cmd = M.command(),
    cmd_env = M.option('cmd_env'),
    filetypes = M.FILETYPES,
    root_dir = with_root,
    reuse_client = is_running_server,
    settings = { gantrycd = M.option('settings') or vim.empty_dict() },
    capabilities = capabilities,
    handlers = {
      ['workspace/codeLens/refresh'] = reload_lenses,
      ['window/showMessage'] = require('gantrycd.notice').on_message,
      ['window/showMessageRequest'] = require('gantrycd.offer').show,
      ['gantrycd/saveFiles'] = function(_, params) require('gantrycd.save').finish(params.uris, {}) end,
      ['gantrycd/status'] = function(_, status)
        M.status = status
        vim.api.nvim_exec_autocmds('User', { pattern = 'GantrycdStatus', modeline = false })
        vim.cmd.redrawstatus()
      end,
    },
    on_init = stop_if_outdated,
    on_attach = function(client, buffer)
      show_lenses(client, buffer)
      if M.option('save_edits') ~= false then
        require('gantrycd.save').attach(buffer)
      end
      if M.option('harm_lines') ~= false then
        require('gantrycd.harm').attach(buffer)
      end
    end,
    ---@param client_id integer
    on_exit = function(_, _, client_id)
      M.status = nil
      -- Neovim 0.12 only clears the diagnostics of open files. Clear the rest too, or their findings would appear twice
      -- after a restart.
      vim.schedule(function() vim.diagnostic.reset(vim.lsp.diagnostic.get_namespace(client_id)) end)
    end,
  }
end

--- Returns the gantrycd client attached to the current buffer, falling back to any other gantrycd client, or nil.
function M.client()
  return vim.lsp.get_clients({ name = M.NAME, bufnr = 0 })[1] or vim.lsp.get_clients({ name = M.NAME })[1]
end

--- Calls a method on an LSP client in any supported Neovim version. Before 0.11, client methods didn't take `self`.
function M.call(client, method, ...)
  if vim.fn.has('nvim-0.11') == 1 then
    return client[method](client, ...)
  end
  return client[method](...)
end

---@return boolean
local function is_installed()
  local command = M.command()
  return type(command) ~= 'table' or vim.fn.executable(command[1]) == 1
end

--- Says that the server is missing when the first supported file is opened, since `vim.lsp.enable` only logs that.
---@return nil
function M.warn_if_missing()
  local group = vim.api.nvim_create_augroup('gantrycd.missing', {})
  local function warn()
    vim.api.nvim_del_augroup_by_id(group)
    if not is_installed() then
      local text = ('`%s` was not found. Run :checkhealth gantrycd'):format(M.command()[1])
      vim.schedule(function() require('gantrycd.notice').show(text, vim.log.levels.WARN) end)
    end
  end
  vim.api.nvim_create_autocmd('FileType', {
    group = group,
    pattern = M.FILETYPES,
    callback = function(event) with_root(event.buf, warn) end,
  })
end

--- Attaches a buffer to the server, starting the server first if necessary.
function M.start(buffer)
  if not is_installed() then
    return
  end
  with_root(buffer, function(root)
    local config = M.config()
    config.root_dir = root
    vim.lsp.start(config, { bufnr = buffer, reuse_client = is_running_server })
  end)
end

--- Starts the server whenever a supported file is opened. This stands in for `vim.lsp.enable` in Neovim 0.10.
function M.start_by_filetype()
  vim.api.nvim_create_autocmd('FileType', {
    group = vim.api.nvim_create_augroup('gantrycd.start', {}),
    pattern = M.FILETYPES,
    callback = function(event) M.start(event.buf) end,
  })
end

return M
