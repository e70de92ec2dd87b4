-- Runs the random steps of tests/real/editors/session.rs. Hidden buffers keep the text of an earlier branch.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

---@type table<string, fun(step: { target: string, text: string })>
local ACTIONS = {
  open = function(step)
    vim.cmd('edit ' .. step.target)
    vim.cmd('edit!')
  end,
  edit = function(step)
    vim.api.nvim_buf_set_lines(0, 0, -1, true, vim.split(step.text, '\n', { trimempty = true }))
  end,
  undo = function() vim.cmd('undo') end,
  save = function() vim.cmd('write') end,
  revert = function() vim.cmd('edit!') end,
  -- The next buffer may have lost its file, which Neovim reports as an error.
  close = function() vim.cmd('silent! bdelete!') end,
  delete = function(step) assert(os.remove(step.target)) end,
  switch = function(step) assert(vim.system({ 'git', 'checkout', '-qf', step.target }):wait().code == 0) end,
}

---@return string[]
local function list_diagnostics()
  local lines = {}
  for _, diagnostic in ipairs(vim.diagnostic.get()) do
    local file = vim.api.nvim_buf_get_name(diagnostic.bufnr):sub(#editor.root + 2)
    table.insert(lines, ('%s:%d %s'):format(file, diagnostic.lnum, (diagnostic.message:gsub('\nnote: .*', ''))))
  end
  table.sort(lines)
  return lines
end

editor.run(function()
  local client = editor.open('c/main.tf')
  for number, step in ipairs(vim.json.decode(editor.read('.git/steps.json'))) do
    ACTIONS[step.action](step)
    -- After `:edit!`, Neovim opens the document again with a delay.
    editor.becomes(function() return vim.lsp.buf_is_attached(0, client.id) end, true, 'the attachment')
    -- The server answers after it has handled all earlier messages.
    local is_answered = false
    client:request('gantrycd/tree', vim.empty_dict(), function() is_answered = true end, 0)
    editor.becomes(function() return is_answered end, true, 'the answer')
    if step.expected then
      editor.becomes(list_diagnostics, step.expected, ('step %d: %s %s'):format(number, step.action, step.target))
    end
  end
end)
