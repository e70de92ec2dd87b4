-- Makes a single `:write` save every file that a quick fix or rename changed. The other files are often in hidden
-- buffers, where they're easy to forget.

local M = {}

--- How long a write waits for the list of files to save, which the server can provide without running an analysis. If
--- the request times out, the server still warns about each file that is left unsaved.
local TIMEOUT = 5000 -- ms

---@class gantrycd.FilesToSave
---@field before { uri: string }[] the files that gain a `removed` block, which must be saved first
---@field after { uri: string }[] the files to save after the current buffer

--- True while this module is writing a buffer, so that the autocommands triggered by that write do nothing.
local is_writing = false

--- The progress of the current `:write`: the names of the files saved before it, and the URIs to save after it. A
--- failed write leaves this set until the next one starts.
---@type { saved: string[], after: string[] }?
local pending

--- Writes the modified buffers among `uris` in order, stopping at the first failure.
---@param uris string[]
---@param saved string[] the name of each file written is appended to this list
---@return string? failure
local function write(uris, saved)
  for _, uri in ipairs(uris) do
    local buffer = vim.uri_to_bufnr(uri)
    if vim.api.nvim_buf_is_loaded(buffer) and vim.bo[buffer].modified then
      is_writing = true
      local _, problem = pcall(vim.api.nvim_buf_call, buffer, function() vim.cmd('silent update') end)
      is_writing = false
      local name = vim.fn.fnamemodify(vim.uri_to_fname(uri), ':.')
      if vim.bo[buffer].modified then
        -- Drop Neovim's "(add ! to override)" hint, because `:w!` would only force the current file, not this one.
        local reason = tostring(problem):gsub(' %(add !.*', ''):match('E%d+: [^\n]*')
        return 'gantrycd: cannot save ' .. name .. (reason and ': ' .. reason or '')
      end
      table.insert(saved, name)
    end
  end
end

--- Writes the remaining files of an edit, and tells the user what was saved or what failed.
---@param uris string[]
---@param saved string[] the names of the files that have already been written
function M.finish(uris, saved)
  local failure = write(uris, saved)
  if failure then
    require('gantrycd.notice').show(failure .. '. Save all files before you apply.', vim.log.levels.ERROR)
  elseif #saved > 0 then
    local message = 'gantrycd: also saved ' .. table.concat(saved, ', ')
    if vim.fn.strdisplaywidth(message) > vim.v.echospace then
      message = ('gantrycd: also saved %d file%s'):format(#saved, #saved == 1 and '' or 's')
    end
    require('gantrycd.notice').show(message)
  end
end

--- Asks the server which other files to save along with a buffer. Returns nil if no other buffer is modified or the
--- request fails.
---@param buffer integer
---@return gantrycd.FilesToSave?
local function request_files(buffer)
  local server = require('gantrycd.server')
  local client = vim.lsp.get_clients({ name = server.NAME, bufnr = buffer })[1]
  local changed = vim.iter(vim.fn.getbufinfo({ bufmodified = 1 }))
  if not client or not changed:any(function(it) return it.bufnr ~= buffer end) then
    return nil
  end
  local params = { uri = vim.uri_from_bufnr(buffer) }
  local answer = server.call(client, 'request_sync', 'gantrycd/filesToSave', params, TIMEOUT)
  return answer and answer.result
end

--- Runs before a `:write`, and saves the files that have to be on disk before the current buffer is.
---@return string command a `:throw` command that cancels the write (a Lua error wouldn't), or '' to let it proceed
function M.start()
  if is_writing then
    return ''
  end
  pending = nil
  local is_copy = vim.fn.expand('<afile>:p') ~= vim.fn.expand('%:p')
  local files = not is_copy and request_files(vim.api.nvim_get_current_buf())
  if not files then
    return ''
  end
  local function get_uri(file) return file.uri end
  pending = { saved = {}, after = vim.tbl_map(get_uri, files.after) }
  local failure = write(vim.tbl_map(get_uri, files.before), pending.saved)
  local advice = '. It contains the `removed` block, so this file was not saved either. Save that file first.'
  return failure and 'throw ' .. vim.fn.string(failure .. advice) or ''
end

--- Sets up a buffer so that writing it also saves the other files changed by the same quick fix or rename.
---@param buffer integer
function M.attach(buffer)
  local group = vim.api.nvim_create_augroup('gantrycd.save.' .. buffer, {})
  -- With `nested`, our own writes trigger autocommands too, so formatters run and the server is notified.
  vim.api.nvim_create_autocmd('BufWritePre', {
    group = group,
    buffer = buffer,
    nested = true,
    command = "execute v:lua.require'gantrycd.save'.start()",
  })
  vim.api.nvim_create_autocmd('BufWritePost', {
    group = group,
    buffer = buffer,
    nested = true,
    callback = function()
      if pending and not is_writing then
        local files = pending
        pending = nil
        M.finish(files.after, files.saved)
      end
    end,
  })
end

return M
