-- The plugin's entry point, which registers the file types and user commands, and enables the server.

if vim.g.loaded_gantrycd or vim.fn.has('nvim-0.10') == 0 then
  return
end
vim.g.loaded_gantrycd = true

-- By default, Neovim assigns another file type to an empty .tf file, and doesn't recognize .tofu or .tfbackend.
vim.filetype.add({
  extension = { tf = 'terraform', tofu = 'terraform', tfbackend = 'hcl' },
  filename = { ['gantrycd.hcl'] = 'hcl' },
})

require('gantrycd.commands').create()

local server = require('gantrycd.server')
if server.option('autostart') == false then
  return
end
server.warn_if_missing()
if vim.lsp.config and vim.lsp.enable then
  vim.lsp.enable('gantrycd')
else
  server.start_by_filetype()
end
