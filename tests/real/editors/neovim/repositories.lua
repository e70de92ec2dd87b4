-- Tests that an unsaved edit warns about breaking another open repository. `fix` and `platform-clone` are other
-- checkouts of `platform`, so they must not be reported as duplicates of it.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local function list_warnings()
  local all = vim.diagnostic.get(nil, { severity = { min = vim.diagnostic.severity.WARN } })
  return vim.tbl_map(function(it) return { it.bufnr, it.lnum, it.message:match('[^\n]*') } end, all)
end

editor.run(function()
  for _, stack in ipairs({ 'shop/orders', 'fix/events', 'platform-clone/events', 'platform/events' }) do
    editor.open(stack .. '/main.tf')
  end
  vim.fn.setline(2, '  name = "sales"')
  local harm = { vim.fn.bufnr(), 1, 'The next apply destroys a topic that stack `shop/orders` reads' }
  editor.becomes(list_warnings, { harm }, 'the warnings after the rename')
  vim.fn.setline(2, '  name = "events"')
  editor.becomes(list_warnings, {}, 'the warnings with the old name')
end)
