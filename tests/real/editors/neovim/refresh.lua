-- Tests that diagnostics and hovers use the fetched state after the refresh command.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

editor.run(function()
  local client = editor.open('remote/a/main.tf')
  editor.becomes(editor.diagnostics, editor.example, 'diagnostics')
  local function has_advice() return vim.fn.execute('messages'):match('use quick fix') ~= nil end
  editor.becomes(has_advice, true, 'the advice to fetch')
  editor.equal(editor.questions, {}, 'the questions, which would wait for a key')
  -- Go to the bucket's header.
  editor.go(8, 12)
  local hover = editor.hover(client)
  local advice = 'Incomplete ID `arn:aws:s3:::<bucket>`  \nQuick fix: "Fetch state"'
  editor.equal(hover, advice, 'the hover before')

  local answer
  client:exec_cmd({
    title = 'Refresh',
    command = 'gantrycd.refresh',
    arguments = { { stacks = { 'remote/*' } } },
  }, nil, function(err, result) answer = err or result end)
  editor.becomes(function() return answer and answer.summary end, '2 of 2 stacks refreshed', 'the answer')

  local duplicates = {
    'remote/a/main.tf 1:2-1:16 warning data-loss',
    'remote/b/main.tf 1:2-1:16 warning data-loss',
    'remote/a/main.tf 8:0-8:28 error duplicate-identity',
    'remote/b/main.tf 8:0-8:28 error duplicate-identity',
  }
  editor.becomes(editor.diagnostics, editor.example_but('^$', duplicates), 'diagnostics')
  hover = editor.hover(client)
  for _, part in ipairs({
    'Identity `arn:aws:s3:::shared`',
    'Also managed by [`aws_s3_bucket.b` in stack `remote/b`]',
  }) do
    if not hover:find(part, 1, true) then
      error(('missing: %s\nin: %s'):format(part, hover))
    end
  end
end)
