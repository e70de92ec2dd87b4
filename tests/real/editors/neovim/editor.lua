-- Helpers for the scenarios in this folder, which ../neovim.rs runs. Each scenario has its own Neovim and its own
-- workspace, usually a copy of tests/example.
local M = { root = vim.env.GANTRYCD_EXAMPLE }

local DEADLINE = 300000 -- ms

--- The prompts that the server has sent. They are only recorded, because Neovim's own handler would wait for a key.
M.questions = {}
vim.lsp.handlers['window/showMessageRequest'] = function(_, question)
  table.insert(M.questions, question.message)
  return vim.NIL
end

--- Asserts that two values are deeply equal. `what` describes them in the failure message.
function M.equal(actual, expected, what)
  if not vim.deep_equal(actual, expected) then
    error(('%s:\n%s\nexpected:\n%s'):format(what, vim.inspect(actual), vim.inspect(expected)), 2)
  end
end

--- Waits until `get` returns `expected`.
function M.becomes(get, expected, what)
  local is_equal = function() return vim.deep_equal(get(), expected) end
  if not vim.wait(DEADLINE, is_equal, 10) then
    M.equal(get(), expected, what)
  end
end

--- Returns the IDs of Neovim's child processes.
function M.processes()
  return vim.api.nvim_get_proc_children(vim.fn.getpid())
end

--- Opens a file, waits for the server's analysis, and returns its client.
function M.open(file, filetype)
  vim.cmd.edit(M.root .. '/' .. file)
  M.equal(vim.bo.filetype, filetype or 'terraform', 'the filetype of ' .. file)
  local clients = function() return vim.lsp.get_clients({ bufnr = 0, name = 'gantrycd' }) end
  M.becomes(function() return #clients() end, 1, 'servers of ' .. file)
  M.equal(#M.processes(), 1, 'processes')
  -- This request waits for the whole analysis. Others give up after a second, and answer from a single stack.
  assert(vim.lsp.buf_request_sync(0, 'workspace/symbol', { query = 'none' }, DEADLINE))
  return clients()[1]
end

local SEVERITIES = { 'error', 'warning', 'information', 'hint' }

--- Returns all diagnostics as sorted `FILE RANGE SEVERITY CODE` strings. Positions are zero-based and in bytes.
function M.diagnostics()
  local lines = {}
  for _, it in ipairs(vim.diagnostic.get()) do
    local file = vim.api.nvim_buf_get_name(it.bufnr):sub(#M.root + 2)
    local severity = SEVERITIES[it.severity]
    local at = ('%d:%d-%d:%d'):format(it.lnum, it.col, it.end_lnum, it.end_col)
    M.equal(it.source, 'gantrycd', 'the source of a diagnostic')
    table.insert(lines, table.concat({ file, at, severity, it.code }, ' '))
  end
  table.sort(lines)
  return lines
end

--- The diagnostics of the unmodified example workspace.
M.example = {
  'emulators/alice/main.tf 5:0-5:30 error duplicate-identity',
  'emulators/alice/workers.tf 6:0-6:42 information declaration-does-not-reach',
  'emulators/bob/main.tf 5:0-5:30 error duplicate-identity',
  'emulators/bob/providers.tf 21:44-21:58 error malformed-realm',
  'live/account/storage.tf 1:0-1:34 error duplicate-identity',
  'live/legacy/main.tf 3:0-3:43 error duplicate-identity',
}

--- Returns `M.example` without the entries that match the pattern `without`, and with the entries in `with` added.
function M.example_but(without, with)
  local lines = vim.tbl_filter(function(it) return not it:match(without) end, M.example)
  vim.list_extend(lines, with or {})
  table.sort(lines)
  return lines
end

--- Moves the cursor to a zero-based line and byte column.
function M.go(line, column)
  vim.api.nvim_win_set_cursor(0, { line + 1, column })
end

--- Returns the cursor's zero-based position as `FILE LINE:BYTE`.
function M.here()
  local at = vim.api.nvim_win_get_cursor(0)
  return ('%s %d:%d'):format(vim.api.nvim_buf_get_name(0):sub(#M.root + 2), at[1] - 1, at[2])
end

local function request(client, method, params)
  local answers, why = vim.lsp.buf_request_sync(0, method, params, DEADLINE)
  if not answers or answers[client.id].err then
    error(('%s: %s'):format(method, why or vim.inspect(answers)), 2)
  end
  return answers[client.id].result
end

--- Returns the Markdown of the hover at the cursor.
function M.hover(client)
  local params = vim.lsp.util.make_position_params(0, client.offset_encoding)
  local hover = request(client, 'textDocument/hover', params)
  return hover and hover.contents.value
end

--- Returns the titles of the code actions at the cursor.
function M.action_titles(client)
  local params = vim.lsp.util.make_range_params(0, client.offset_encoding)
  params.context = { diagnostics = {} }
  local actions = request(client, 'textDocument/codeAction', params)
  return vim.tbl_map(function(it) return it.title end, actions or {})
end

--- Returns the current buffer's code lenses, from top to bottom.
---@return lsp.CodeLens[]
function M.lenses()
  if vim.fn.has('nvim-0.12') == 0 then
    return vim.lsp.codelens.get(0)
  end
  -- Neovim only resolves a lens when it draws its line.
  vim.cmd.redraw()
  local lenses = vim.tbl_map(function(it) return it.lens end, vim.lsp.codelens.get({ bufnr = 0 }))
  table.sort(lenses, function(a, b) return a.range.start.line < b.range.start.line end)
  return lenses
end

--- Types keys, such as `i`, `text` or `<Esc>`.
function M.type(keys)
  vim.api.nvim_feedkeys(vim.keycode(keys), 'tx', false)
end

function M.read(file)
  local from = assert(io.open(M.root .. '/' .. file, 'rb'))
  local text = from:read('*a')
  from:close()
  return text
end

--- Replaces a file on disk by renaming a new one over it, as Terraform does with state files.
function M.replace(file, text)
  local path = M.root .. '/' .. file
  local new = assert(io.open(path .. '.new', 'wb'))
  new:write(text)
  new:close()
  assert(os.rename(path .. '.new', path))
end

--- Runs a scenario and quits Neovim, with exit code 0 if it succeeds.
function M.run(scenario)
  local deprecated = {}
  vim.deprecate = function(name) deprecated[name] = debug.traceback() end
  dofile(vim.env.GANTRYCD_CONFIGURATION)
  local ok, why = xpcall(function()
    scenario()
    M.equal(deprecated, {}, 'the calls of deprecated functions')
  end, debug.traceback)
  -- The Rust test checks that these processes exit along with Neovim.
  for _, process in ipairs(M.processes()) do
    io.stdout:write(('left %d\n'):format(process))
  end
  if ok then
    io.stdout:write('passed\n')
    io.stdout:flush()
    vim.cmd('qall!')
  else
    io.stderr:write(tostring(why) .. '\n')
    vim.cmd('cquit 1')
  end
end

return M
