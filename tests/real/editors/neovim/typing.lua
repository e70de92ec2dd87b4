-- Tests that an unfinished line doesn't affect the findings in other blocks.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

editor.run(function()
  editor.open('emulators/alice/main.tf')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics')

  -- Each entry maps an unfinished line to the range of its syntax error.
  for broken, place in pairs({
    ['description = "no end'] = '1:16-1:23',
    ['tags = {'] = '1:9-1:10',
    ['= ]'] = '1:2-1:5',
    ['policy = jsonencode(['] = '1:21-1:22',
  }) do
    editor.go(0, 0)
    editor.type('o' .. broken .. '<Esc>')
    -- Neovim may send the empty line before its text, so wait for both diagnostics together.
    local expected = editor.example_but('alice/main.tf', {
      'emulators/alice/main.tf 6:0-6:30 error duplicate-identity',
      'emulators/alice/main.tf ' .. place .. ' hint syntax',
    })
    editor.becomes(editor.diagnostics, expected, 'the diagnostics with ' .. broken)
    editor.type('u')
    editor.becomes(editor.diagnostics, editor.example, 'the diagnostics without ' .. broken)
  end

  -- Neovim counts columns in bytes, so the range must be right even after non-ASCII characters.
  editor.open('emulators/bob/providers.tf')
  editor.go(21, 6)
  editor.type('i/* é😀 */ <Esc>')
  local behind = editor.example_but('malformed', {
    'emulators/bob/providers.tf 21:57-21:71 error malformed-realm',
  })
  editor.becomes(editor.diagnostics, behind, 'the diagnostics after non-ASCII characters')
  editor.type('f/;;r-')
  editor.equal(vim.api.nvim_get_current_line(), [[      /* é😀 */ "gantrycd:resource-identity-realm" = "localstack-bob"]], 'the text')
  editor.becomes(editor.diagnostics, editor.example_but('malformed', {
    'emulators/bob/workers.tf 6:0-6:42 information declaration-does-not-reach',
  }), 'the diagnostics after the realm was corrected')
  vim.cmd('bdelete!')
  editor.becomes(editor.diagnostics, editor.example, 'the diagnostics of the file on disk')
end)
