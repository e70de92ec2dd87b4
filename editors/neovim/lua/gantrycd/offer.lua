-- Shows the server's prompts as a one-line notification that names the command to run. Neovim would otherwise open a
-- menu or wait for Enter, which interrupts typing.

local M = {}

--- The hint that replaces a prompt's buttons, keyed by the ID of the first button. `short` is for narrow windows.
---@type table<string, { long: string, short: string }>
local HINTS = {
  ['keep'] = {
    long = "Fetch with your credentials and this repo's tools: :GantrycdFetch keep|once|never",
    short = 'Log in, then run :GantrycdFetch keep',
  },
  ['fetch-again'] = { long = 'After each apply, run :GantrycdFetch', short = 'Run :GantrycdFetch' },
  ['replace'] = { long = 'If the backend is right: :GantrycdRetry!', short = 'Replace: :GantrycdRetry!' },
  ['retry'] = { long = 'See :GantrycdLog, or retry: :GantrycdRetry', short = 'Retry: :GantrycdRetry' },
}

--- Handles `window/showMessageRequest` by showing the message's first sentence and a hint. The server is told that the
--- prompt was dismissed.
---@param _ any
---@param params { type: integer, message: string, actions: { title: string, id: string }[] }
---@return any
function M.show(_, params)
  local hints = HINTS[params.actions[1].id]
  local sentence = params.message:match('^gantrycd: (.-%.) ') or params.message
  local hint = #sentence + #hints.long < vim.v.echospace and hints.long or hints.short
  require('gantrycd.notice').on_message(nil, { type = params.type, message = sentence .. ' ' .. hint })
  return vim.NIL
end

return M
