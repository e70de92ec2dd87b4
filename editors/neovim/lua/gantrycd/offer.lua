-- Shows a message with buttons as one line with a command. A menu or a second line would take the keyboard.

local M = {}

--- The end of the line in a wide and in a narrow window, by the title of the first button.
---@type table<string, string[]>
local ENDINGS = {
  ['Fetch and keep current'] = {
    "Fetch with your credentials and this repo's tools: :GantrycdFetch keep|once|never",
    'Log in, then run :GantrycdFetch keep',
  },
  ['Fetch again'] = { 'After each apply, run :GantrycdFetch', 'Run :GantrycdFetch' },
  ['Replace the outdated states'] = {
    'If the backend is right: :GantrycdRetry!',
    'Replace: :GantrycdRetry!',
  },
  ['Retry'] = { 'See :GantrycdLog, or retry: :GantrycdRetry', 'Retry: :GantrycdRetry' },
}

--- The handler of `window/showMessageRequest`. It chooses no button.
---@param _ any
---@param params { type: integer, message: string, actions: { title: string }[]|nil }
---@return any
function M.show(_, params)
  local endings = ENDINGS[vim.tbl_get(params, 'actions', 1, 'title')] or ENDINGS['Retry']
  local sentence = params.message:match('^gantrycd: (.-%.) ') or params.message
  local ending = #sentence + #endings[1] < vim.v.echospace and endings[1] or endings[2]
  local line = vim.fn.strcharpart(sentence, 0, math.max(vim.v.echospace - #ending - 1, 0)) .. ' ' .. ending
  local is_warning = params.type <= vim.lsp.protocol.MessageType.Warning
  vim.notify(line, is_warning and vim.log.levels.WARN or vim.log.levels.INFO)
  return vim.NIL
end

return M
