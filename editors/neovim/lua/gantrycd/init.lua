-- The plugin's public API, available as `require('gantrycd')`.

local server = require('gantrycd.server')

local M = {}

local MAX_LENGTH = 75

local function count(number, noun)
  return ('%d %s%s'):format(number, noun, number == 1 and '' or 's')
end

--- Returns a summary for the status line, such as `8 stacks, 2 duplicates`, or an empty string if the server isn't
--- running.
function M.status()
  local status = server.status
  -- Check the client too, because Neovim is slow to call `on_exit`, which clears the status, after the server is
  -- killed.
  if not status or not server.client() then
    return ''
  end
  if status.failure then
    return 'gantrycd: analysis failed'
  end
  if status.loading then
    return 'gantrycd: reading'
  end
  local parts = { status.harm and 'next apply: ' .. status.harm or count(status.stacks, 'stack') }
  if status.duplicates > 0 then
    table.insert(parts, count(status.duplicates, 'duplicate'))
  end
  if status.fetchFailure then
    table.insert(parts, 'fetch failed')
  end
  if status.notKeptCurrent then
    table.insert(parts, status.notKeptCurrent.stacks .. ' not kept current')
  end
  if status.unreadable > 0 then
    table.insert(parts, count(status.unreadable, 'unreadable state'))
  end
  local index = status.index
  if index.state == 'unreachable' or index.state == 'denied' then
    table.insert(parts, 'index ' .. index.state)
  end
  local without_state = status.coverage.stacksWithoutState
  if without_state > 0 and not status.harm then
    table.insert(parts, without_state .. ' without state')
  end
  local text = table.concat(parts, ', ')
  return #text > MAX_LENGTH and text:sub(1, MAX_LENGTH - 1) .. '…' or text
end

--- Merges options into `vim.g.gantrycd`. Call this before the first file is opened.
function M.setup(options)
  vim.g.gantrycd = vim.tbl_extend('force', vim.g.gantrycd or {}, options or {})
end

return M
