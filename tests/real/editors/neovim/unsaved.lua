-- Tests a quick fix and a rename that also change hidden buffers. With the plugin, a single save writes those buffers
-- too. Without it, a warning names them.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local OLD, NEW = 'split/old/main.tf', 'split/new/main.tf'
local TABLE = 'resource "aws_dynamodb_table" "carts" { name = "carts" }'

local messages = {}

local function has_text(file, text) return editor.read(file):find(text, 1, true) ~= nil end

local function expect_warning(file)
  local is_warning = function(it) return it:find(file .. ' was also changed but not saved', 1, true) end
  editor.becomes(function() return vim.iter(messages):any(is_warning) end, true, 'the warning about ' .. file)
  messages = {}
end

--- Saves the current buffer after an edit that also added `text` to the file `hidden`, and checks that it reaches disk.
local function save(hidden, text)
  if vim.g.has_plugin then
    editor.becomes(function() return vim.fn.getbufvar(hidden, '&modified') end, 1, 'the change of ' .. hidden)
    vim.cmd('write')
  else
    expect_warning(hidden)
    vim.cmd('write')
    expect_warning(hidden)
    editor.equal(has_text(hidden, text), false, 'the edit is in ' .. hidden)
    vim.cmd('wall')
  end
  editor.equal(has_text(hidden, text), true, 'the edit is in ' .. hidden)
end

editor.run(function()
  vim.notify = function(text) table.insert(messages, text) end -- luacheck: ignore 122
  local show = vim.lsp.handlers['window/showMessage']
  vim.lsp.handlers['window/showMessage'] = function(problem, params, context) -- luacheck: ignore 122
    table.insert(messages, params.message)
    return show(problem, params, context)
  end
  editor.replace(OLD, (editor.read(OLD):gsub(vim.pesc(TABLE), '')))
  editor.open(NEW)
  vim.fn.append(0, TABLE)
  local is_move = function(it) return it.code == 'unfinished-move' end
  editor.becomes(function() return vim.iter(vim.diagnostic.get(0)):any(is_move) end, true, 'the finding')
  editor.go(0, 0)
  local is_finish = function(it) return vim.startswith(it.title, 'Finish the move') end
  vim.lsp.buf.code_action({ apply = true, filter = is_finish })
  save(OLD, 'destroy = false')
  editor.equal(has_text(NEW, 'import {'), true, 'the import is saved')

  editor.open('live/orders/queues.tf')
  -- Go to the resource name `orders`.
  editor.go(0, 28)
  vim.lsp.buf.rename('incoming')
  save('live/orders/outputs.tf', 'aws_sqs_queue.incoming.')
end)
