-- New versions of a module, without a login. No file is saved.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

---@param expected string[] the severity and the code of each diagnostic
local function expect(expected)
  editor.becomes(function()
    return vim.tbl_map(function(diagnostic)
      return vim.diagnostic.severity[diagnostic.severity] .. ' ' .. diagnostic.code
    end, vim.diagnostic.get(0))
  end, expected, 'the diagnostics')
end

editor.run(function()
  editor.open('orders/main.tf')
  editor.type('2G$hr3')
  expect({ 'INFO unchecked-module' })
  vim.lsp.buf.code_action({ apply = true, filter = function(action) return action.title == 'Download the modules' end })
  expect({ 'WARN breaks-reader' })

  editor.type('r2')
  expect({ 'INFO unchecked-module' })
  vim.cmd.GantrycdModules()
  expect({})
  assert(not vim.uv.fs_stat(editor.root .. '/.gantrycd/state'))
end)
