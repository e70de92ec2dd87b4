-- Shows messages on a single line. Neovim would otherwise wait for Enter, which interrupts typing.

local M = {}

--- Cuts the end off `text` so that it takes at most `width` screen cells.
---@param text string
---@param width integer
---@return string
local function shorten(text, width)
  if vim.fn.strdisplaywidth(text) <= width then
    return text
  end
  text = vim.fn.strcharpart(text, 0, width)
  while text ~= '' and vim.fn.strdisplaywidth(text) >= width do
    text = vim.fn.strcharpart(text, 0, vim.fn.strchars(text) - 1)
  end
  return vim.trim(text) .. '…'
end

--- Fits a message to the command line. Its last sentence is usually the next step, so the cut comes before that.
---@param text string
---@return string
local function fit(text)
  local start, step = text:match('^(.*%.) (%S.*)$')
  local room = step and vim.v.echospace - vim.fn.strdisplaywidth(step) - 1 or 0
  return room > 0 and shorten(start, room) .. ' ' .. step or shorten(text, vim.v.echospace)
end

--- Shows a message. If it has to be shortened, the LSP log gets the full text.
---@param text string
---@param level integer?
---@return nil
function M.show(text, level)
  local line = fit((text:gsub('%s*\n%s*', ' ')))
  if line ~= text then
    require('vim.lsp.log').warn(text)
  end
  -- Neovim also waits if a message appears below an earlier one.
  vim.cmd.redraw()
  vim.notify(line, level or vim.log.levels.INFO)
end

--- Handles `window/showMessage`.
---@param _ any
---@param params { type: integer, message: string }
---@return nil
function M.on_message(_, params)
  local is_warning = params.type <= vim.lsp.protocol.MessageType.Warning
  M.show(params.message, is_warning and vim.log.levels.WARN or vim.log.levels.INFO)
end

return M
