-- After a fix or a rename, one `:write` saves all of its files, which are often in hidden buffers.

local M = {}

--- The server answers without an analysis. If it is late, it still warns of each file that stays unsaved.
local TIMEOUT = 5000 -- ms

---@class gantrycd.FilesToSave
---@field before { uri: string }[] the files that get a `removed` block
---@field after { uri: string }[]

--- The writes of this module trigger its own autocommands too.
local is_writing = false

--- The `:write` that runs, or the last one if it has failed.
---@type { saved: string[], after: string[] }?
local pending

--- Writes the changed files in order, and stops at the first failure.
---@param uris string[]
---@param saved string[] gets the name of each written file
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
        -- without "(add ! to override)", because `:w!` forces only the current file
        local reason = tostring(problem):gsub(' %(add !.*', ''):match('E%d+: [^\n]*')
        return 'gantrycd: cannot save ' .. name .. (reason and ': ' .. reason or '')
      end
      table.insert(saved, name)
    end
  end
end

--- Writes the remaining files, and shows the result.
---@param uris string[]
---@param saved string[] the names of the files that are written already
function M.finish(uris, saved)
  local failure = write(uris, saved)
  if failure then
    vim.notify(failure .. '. Save all files before you apply.', vim.log.levels.ERROR)
  elseif #saved > 0 then
    -- Neovim waits for Enter after a message that wraps, or that stands below "written".
    local message = 'gantrycd: also saved ' .. table.concat(saved, ', ')
    if vim.fn.strdisplaywidth(message) > vim.v.echospace then
      message = ('gantrycd: also saved %d file%s'):format(#saved, #saved == 1 and '' or 's')
    end
    vim.cmd.redraw()
    vim.notify(message)
  end
end

--- An older server answers with an error, and sends `gantrycd/saveFiles` after the write.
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

--- Writes the files that must reach the disk before the current buffer.
---@return string command empty, or a `:throw` that cancels the write, which an error in Lua would not do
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

--- Saves the other files of an edit whenever the user writes this buffer.
---@param buffer integer
function M.attach(buffer)
  local group = vim.api.nvim_create_augroup('gantrycd.save.' .. buffer, {})
  -- `nested` lets formatters and the server see the other writes.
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
