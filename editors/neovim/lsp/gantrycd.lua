-- The server configuration that `vim.lsp.enable('gantrycd')` loads in Neovim 0.11 and later.
return require('gantrycd.server').config()
