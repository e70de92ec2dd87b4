-- Tests that module upgrades are checked without credentials or saving. The workspace comes from ../upgrade.rs.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

--- Waits until the current buffer has exactly these diagnostics.
---@param expected string[] the severity and code of each diagnostic
local function expect(expected)
  editor.becomes(function()
    return vim.tbl_map(function(diagnostic)
      return vim.diagnostic.severity[diagnostic.severity] .. ' ' .. diagnostic.code
    end, vim.diagnostic.get(0))
  end, expected, 'the diagnostics')
end

editor.run(function()
  editor.open('orders/main.tf')
  -- Change `ref=v1` to `v3`, which renames a topic that another stack reads.
  editor.type('2G$hr3')
  expect({ 'INFO unchecked-module' })
  vim.lsp.buf.code_action({ apply = true, filter = function(action) return action.title == 'Download the modules' end })
  expect({ 'WARN breaks-reader' })

  -- Change it to the harmless `v2`.
  editor.type('r2')
  expect({ 'INFO unchecked-module' })
  vim.cmd.GantrycdModules()
  expect({})
  assert(not vim.uv.fs_stat(editor.root .. '/.gantrycd/state'))
end)
