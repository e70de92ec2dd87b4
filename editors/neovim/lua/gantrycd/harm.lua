-- Shows the title of each gantrycd diagnostic on a line of its own, starting at the left margin.
-- Neovim's virtual text and virtual lines start further right and don't wrap, so they cut it off.

local M = {}

local NAMESPACE = vim.api.nvim_create_namespace('gantrycd.harm')

--- The highlight group for each severity, indexed by `vim.diagnostic.severity`. Hints have none and aren't shown.
---@type string[]
local HIGHLIGHTS = { 'DiagnosticError', 'DiagnosticWarn', 'DiagnosticInfo' }

--- Returns whether Neovim's own `virtual_lines` option already shows every diagnostic, which makes our titles
--- redundant.
---@return boolean
local function has_virtual_lines()
  local option = vim.diagnostic.config().virtual_lines
  if type(option) == 'table' then
    return not option.current_line and not option.severity
  end
  return option == true
end

--- Returns how many columns of text fit in the narrowest window that shows a buffer.
---@param buffer integer
---@return integer
local function find_width(buffer)
  local width = vim.o.columns
  for _, window in ipairs(vim.fn.win_findbuf(buffer)) do
    local info = vim.fn.getwininfo(window)[1]
    -- Leave room for the sign column, which may not open until the first diagnostic is drawn.
    width = math.min(width, info.width - info.textoff - 2)
  end
  return math.max(width, 20)
end

--- Breaks a title into lines of at most `width` columns. A word is only split if it is too long for
--- a line of its own.
---@param title string
---@param width integer
---@return string[]
local function wrap(title, width)
  local lines = { '■' }
  for word in title:gmatch('%S+') do
    if vim.fn.strdisplaywidth(lines[#lines] .. ' ' .. word) > width and #lines[#lines] > #'■' then
      lines[#lines + 1] = ' '
    end
    local line = lines[#lines] .. ' ' .. word
    while vim.fn.strchars(line) > width do
      lines[#lines] = vim.fn.strcharpart(line, 0, width)
      lines[#lines + 1] = ''
      line = '  ' .. vim.fn.strcharpart(line, width)
    end
    lines[#lines] = line
  end
  return lines
end

---@param buffer integer
local function draw(buffer)
  if not vim.api.nvim_buf_is_loaded(buffer) then
    return
  end
  vim.api.nvim_buf_clear_namespace(buffer, NAMESPACE, 0, -1)
  if not vim.diagnostic.is_enabled({ bufnr = buffer }) or has_virtual_lines() then
    return
  end
  local last_line = vim.api.nvim_buf_line_count(buffer) - 1
  local width = find_width(buffer)
  local worst_first = vim.diagnostic.get(buffer)
  table.sort(worst_first, function(a, b) return a.severity < b.severity end)
  ---@type table<integer, string[][][]>
  local by_line = {}
  for _, diagnostic in ipairs(worst_first) do
    local highlight = diagnostic.source == 'gantrycd' and HIGHLIGHTS[diagnostic.severity]
    if highlight then
      local line = math.min(diagnostic.lnum, last_line)
      by_line[line] = by_line[line] or {}
      for _, text in ipairs(wrap(diagnostic.message:match('[^\n]*'), width)) do
        table.insert(by_line[line], { { text, highlight } })
      end
    end
  end
  for line, titles in pairs(by_line) do
    vim.api.nvim_buf_set_extmark(buffer, NAMESPACE, line, 0, {
      virt_lines = titles,
      -- Titles go above their line, except on the first line, because Neovim doesn't scroll to reveal anything above
      -- it.
      virt_lines_above = line > 0,
    })
  end
end

--- Draws the diagnostic titles in a buffer, and redraws them when its diagnostics or windows change.
---@param buffer integer
function M.attach(buffer)
  local group = vim.api.nvim_create_augroup('gantrycd.harm.' .. buffer, {})
  local function redraw() draw(buffer) end
  local events = { 'DiagnosticChanged', 'BufWinEnter' }
  vim.api.nvim_create_autocmd(events, { group = group, buffer = buffer, callback = redraw })
  vim.api.nvim_create_autocmd('WinResized', { group = group, callback = redraw })
  draw(buffer)
end

return M
