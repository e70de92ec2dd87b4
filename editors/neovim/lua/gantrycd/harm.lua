-- Shows the harm of the next apply on a line of its own. At the end of a long line, it would be cut off.

local M = {}

local NAMESPACE = vim.api.nvim_create_namespace('gantrycd.harm')

--- By the severity of a diagnostic.
---@type string[]
local HIGHLIGHTS = { 'DiagnosticError', 'DiagnosticWarn', 'DiagnosticInfo', 'DiagnosticHint' }

--- Whether Neovim itself prints all diagnostics on lines of their own.
---@return boolean
local function has_virtual_lines()
  local option = vim.diagnostic.config().virtual_lines
  if type(option) == 'table' then
    return not option.current_line and not option.severity
  end
  return option == true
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
  local worst_first = vim.diagnostic.get(buffer)
  table.sort(worst_first, function(a, b) return a.severity < b.severity end)
  ---@type table<integer, boolean>
  local has_headline = {}
  for _, diagnostic in ipairs(worst_first) do
    ---@type string|false|nil
    local headline = diagnostic.source == 'gantrycd' and vim.tbl_get(diagnostic, 'user_data', 'lsp', 'data', 'headline')
    local line = math.min(diagnostic.lnum, last_line)
    if headline and not has_headline[line] then
      has_headline[line] = true
      vim.api.nvim_buf_set_extmark(buffer, NAMESPACE, line, 0, {
        virt_lines = { { { '■ ' .. headline, HIGHLIGHTS[diagnostic.severity] } } },
        -- Neovim does not scroll to a line above the first one
        virt_lines_above = line > 0,
      })
    end
  end
end

--- Shows the harm in a buffer and keeps it up to date.
---@param buffer integer
function M.attach(buffer)
  vim.api.nvim_create_autocmd('DiagnosticChanged', {
    group = vim.api.nvim_create_augroup('gantrycd.harm.' .. buffer, {}),
    buffer = buffer,
    callback = function() draw(buffer) end,
  })
  draw(buffer)
end

return M
