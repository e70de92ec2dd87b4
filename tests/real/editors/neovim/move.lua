-- Tests moving a resource between stacks by cut and paste. For a table, one quick fix finishes the move in both stacks.
-- For an access key, the fix isn't offered, because importing the key would lose its secret.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local OLD, NEW = 'split/old/main.tf', 'split/new/main.tf'

--- Returns the diagnostics with this code, in all buffers.
local function find(code)
  return vim.tbl_filter(function(it) return it.code == code end, vim.diagnostic.get())
end

local function is_finish(title) return vim.startswith(title, 'Finish the move') end

local function text(file)
  local buffer = vim.fn.bufnr(editor.root .. '/' .. file)
  return table.concat(vim.api.nvim_buf_get_lines(buffer, 0, -1, false), '\n')
end

--- Moves the one-line resource of this type from `OLD` to `NEW`, and waits for the finding in both files.
local function cut_and_paste(type)
  editor.open(OLD)
  vim.cmd(('/^resource "%s"/delete'):format(type))
  editor.open(NEW)
  vim.cmd('$put')
  editor.becomes(function() return #find('unfinished-move') end, 2, 'the findings of the move')
end

--- Moves the cursor to the finding in `file`. Returns its message and the number of "Finish the move" fixes.
local function visit(file)
  local client = editor.open(file)
  local is_here = function(it) return it.bufnr == vim.api.nvim_get_current_buf() end
  local found = vim.tbl_filter(is_here, find('unfinished-move'))[1]
  editor.go(math.min(found.lnum, vim.fn.line('$') - 1), found.col)
  return found.message, #vim.tbl_filter(is_finish, editor.action_titles(client))
end

editor.run(function()
  cut_and_paste('aws_dynamodb_table')
  for _, file in ipairs({ OLD, NEW }) do
    editor.equal(select(2, visit(file)), 1, 'the fixes in ' .. file)
  end
  vim.lsp.buf.code_action({ apply = true, filter = function(it) return is_finish(it.title) end })
  local counts = function() return { #find('unfinished-move'), #find('apply-order') } end
  editor.becomes(counts, { 0, 1 }, 'the findings after the fix')
  assert(text(OLD):find('from = aws_dynamodb_table.carts%s+lifecycle {%s+destroy = false'), text(OLD))
  assert(text(NEW):find('to = aws_dynamodb_table.carts%s+id = "carts"'), text(NEW))

  cut_and_paste('aws_iam_access_key')
  for _, file in ipairs({ OLD, NEW }) do
    local message, fixes = visit(file)
    assert(message:find('aws_iam_access_key.deploy.*secret'), message)
    editor.equal(fixes, 0, 'the fixes in ' .. file)
  end
end)
