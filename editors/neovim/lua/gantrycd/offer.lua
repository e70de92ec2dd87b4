-- Shows a message with buttons as one line with a command. A menu or a second line would take the keyboard.

local M = {}

--- The end of the line, by the title of the first button.
---@type table<string, string>
local COMMANDS = {
  ['Fetch and keep current'] = 'Fetch: :GantrycdFetch keep',
  ['Retry'] = 'Retry: :GantrycdFetch',
}

--- The handler of `window/showMessageRequest`. It chooses no button.
---@param _ any
---@param params { type: integer, message: string, actions: { title: string }[]|nil }
---@return any
function M.show(_, params)
  local command = COMMANDS[vim.tbl_get(params, 'actions', 1, 'title')] or 'Fetch: :GantrycdFetch'
  local sentence = params.message:match('^(.-%.) ') or params.message
  local room = math.max(vim.v.echospace - #command - 1, 0)
  local is_warning = params.type <= vim.lsp.protocol.MessageType.Warning
  local line = vim.fn.strcharpart(sentence, 0, room) .. ' ' .. command
  vim.notify(line, is_warning and vim.log.levels.WARN or vim.log.levels.INFO)
  return vim.NIL
end

return M
