-- Tests that hovers show a resource's identity, explain it, and list the other stacks that use the object.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

--- Asserts that `text` contains each of `parts`.
local function expect_parts(text, parts)
  for _, part in ipairs(parts) do
    if not text or not text:find(part, 1, true) then
      error(('missing: %s\nin: %s'):format(part, text), 2)
    end
  end
end

editor.run(function()
  local client = editor.open('live/account/dns.tf')
  -- The header of a certificate, and then a plain string inside it.
  editor.go(6, 12)
  expect_parts(editor.hover(client), {
    'arn:aws:acm:eu-west-1:111122223333:certificate/06298432-e806-4b29-a222-3bcc23aa9504',
    'Read by [`data.aws_acm_certificate.wildcard` in stack `live/web`]',
  })
  editor.go(8, 24)
  editor.equal(editor.hover(client), nil, 'the hover on a plain string')

  client = editor.open('emulators/alice/main.tf')
  -- The header of a duplicate alias.
  editor.go(5, 12)
  expect_parts(editor.hover(client), {
    'arn:aws:kms:eu-west-1:000000000000:alias/app',
    'The [realm `localstack-alice` from `default_tags`]',
    ") doesn't apply to this resource type",
    'Also managed by [`aws_kms_alias.app` in stack `emulators/bob`]',
  })

  client = editor.open('emulators/bob/providers.tf')
  -- A malformed realm.
  editor.go(21, 50)
  expect_parts(editor.hover(client), {
    'Realm `localstack/bob` is malformed, which removes the identity of every resource',
  })

  client = editor.open('live/legacy/main.tf')
  -- An ignore comment.
  editor.go(20, 10)
  expect_parts(editor.hover(client), { 'opts `aws_cloudwatch_log_group.audit` out of having an identity' })
end)
