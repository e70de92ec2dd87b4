-- Tests diagnostics, hover, completion and go to definition in the GitHub settings file and in a workflow. The
-- workspace comes from ../github_workspace.rs.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local SETTINGS, WORKFLOW = '.github/settings.yml', '.github/workflows/deploy.yml'

local function completions(client)
  local params = vim.lsp.util.make_position_params(0, client.offset_encoding)
  local answers = vim.lsp.buf_request_sync(0, 'textDocument/completion', params, 300000)
  return vim.tbl_map(function(item) return item.label end, answers[client.id].result.items)
end

editor.run(function()
  local client = editor.open(WORKFLOW, 'yaml')
  local function value_on_github() return (editor.hover(client) or ''):match('On GitHub: `(%w+)`') end
  local pruned = WORKFLOW .. ' 7:17-7:21 warning github-settings'
  editor.becomes(editor.diagnostics, { SETTINGS .. ' 5:32-5:39 error malformed-realm', pruned }, 'the diagnostics')

  -- Go to `vars.REALM`.
  editor.go(3, 37)
  editor.equal(value_on_github(), 'old', 'the hover in the workflow')
  editor.equal(completions(client), { 'REALM' }, 'the variables')
  vim.lsp.buf.definition()
  editor.becomes(editor.here, SETTINGS .. ' 5:18', 'the definition')

  editor.open(SETTINGS, 'yaml')
  -- Go to the variable's name. The hover follows changes to the cached values from GitHub.
  editor.go(5, 19)
  editor.replace('.gantrycd/github.json', (editor.read('.gantrycd/github.json'):gsub('old', 'newer')))
  editor.becomes(value_on_github, 'newer', 'the hover after a command')
  -- Go to the key `name`.
  editor.go(5, 13)
  editor.equal(completions(client), { 'name' }, 'the keys that are not set elsewhere')
  vim.cmd('%s,live/eu,live,')
  editor.becomes(editor.diagnostics, { pruned }, 'the diagnostics with a valid realm')
  vim.cmd('%s/REALM/1REALM/')
  editor.becomes(editor.diagnostics, { SETTINGS .. ' 5:18-5:24 error github-settings' }, 'an invalid name')

  -- The server doesn't attach to other YAML files.
  vim.cmd.edit(editor.root .. '/compose.yml')
  vim.wait(200)
  editor.equal(#vim.lsp.get_clients({ bufnr = 0 }), 0, 'servers of other YAML files')
end)
