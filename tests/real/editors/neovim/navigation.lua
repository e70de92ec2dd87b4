-- Tests navigation between stacks: definitions, references, code lenses, symbols, call hierarchy and inlay hints.
-- `DATA` reads a certificate and a zone that `OWNER` manages. Positions are zero-based.
local editor = dofile(vim.env.GANTRYCD_SCENARIOS .. '/editor.lua')

local DATA = 'live/web/data.tf'
local OWNER = 'live/account/dns.tf'
local ARN = 'arn:aws:acm:eu-west-1:111122223333:certificate/06298432-e806-4b29-a222-3bcc23aa9504'

local here = editor.here

--- Calls `request` with an `on_list` callback, and returns the locations it receives as `FILE LINE:BYTE`.
local function list_locations(request)
  local items
  request(function(list) items = list.items end)
  editor.becomes(function() return items ~= nil end, true, 'whether the list has arrived')
  return vim.tbl_map(function(it)
    return ('%s %d:%d'):format(it.filename:sub(#editor.root + 2), it.lnum - 1, it.col - 1)
  end, items)
end

--- Refreshes the current buffer's code lenses, and returns them as `LINE TITLE`.
local function lenses()
  vim.cmd.doautocmd('InsertLeave')
  local titles = vim.tbl_map(function(it)
    return ('%d %s'):format(it.range.start.line, it.command and it.command.title or 'unresolved')
  end, editor.lenses())
  table.sort(titles)
  return titles
end

editor.run(function()
  local client = editor.open(DATA)
  local unapplied = 'live/web/remote.tf 0:60-0:64 information apply-order'
  editor.becomes(editor.diagnostics, editor.example_but('^$', { unapplied }), 'the diagnostics')

  -- Go to definition leads from the data source to the certificate in the other stack.
  editor.go(1, 10)
  vim.lsp.buf.definition()
  editor.becomes(here, OWNER .. ' 6:0', 'the definition')

  -- The certificate's references lead back.
  local references = list_locations(function(on_list)
    vim.lsp.buf.references({ includeDeclaration = false }, { on_list = on_list })
  end)
  editor.equal(references, { DATA .. ' 1:0', 'live/web/loadbalancer.tf 23:0' }, 'the references')

  -- The zone's code lens lists its consumers, starting with the data source.
  editor.becomes(lenses, {
    '0 read and used by live/web',
    '6 read and used by live/web',
  }, 'the lenses of the owner')
  editor.go(0, 0)
  vim.lsp.codelens.run()
  editor.becomes(function() return #vim.fn.getqflist() > 1 end, true, 'the list of the reader and the users')
  vim.cmd.cfirst()
  vim.cmd.cclose()
  editor.becomes(here, DATA .. ' 7:0', 'the location of the reader')
  editor.becomes(lenses, {
    '1 owned by live/account → aws_acm_certificate.wildcard',
    '7 owned by live/account → aws_route53_zone.public',
  }, 'the lenses of the reader')

  -- Searching for the ARN finds both the resource and the data source.
  local symbols = list_locations(function(on_list)
    vim.lsp.buf.workspace_symbol(ARN, { on_list = on_list })
  end)
  editor.equal(symbols, { OWNER .. ' 6:0', DATA .. ' 1:0' }, 'the symbols')

  -- Go to definition leads from a remote state's output to its `output` block.
  editor.open('live/web/remote.tf')
  editor.go(0, 62)
  vim.lsp.buf.definition()
  editor.becomes(here, 'live/account/remote.tf 1:0', 'the output block')

  -- The incoming calls are the places where other stacks read from this one.
  editor.open(OWNER)
  editor.go(6, 0)
  vim.lsp.buf.incoming_calls()
  local callers = function()
    return vim.tbl_map(function(it)
      local name = vim.api.nvim_buf_get_name(it.bufnr):sub(#editor.root + 2)
      return ('%s %s %d'):format(it.text, name, it.lnum - 1)
    end, vim.fn.getqflist())
  end
  editor.becomes(callers, {
    'live/web live/web/artifacts.tf 0',
    'live/web live/web/data.tf 1',
    'live/web live/web/data.tf 7',
    'live/web live/web/remote.tf 1',
  }, 'the incoming calls')
  vim.cmd.cclose()

  -- Once enabled, inlay hints show each resource's identity after its header.
  local hints = function()
    return vim.tbl_map(function(it)
      local at = it.inlay_hint.position
      return ('%d:%d %s'):format(at.line, at.character, it.inlay_hint.label)
    end, vim.lsp.inlay_hint.get({ bufnr = 0 }))
  end
  vim.lsp.inlay_hint.enable()
  client:notify('workspace/didChangeConfiguration', {
    settings = { gantrycd = { inlayHints = { enable = true } } },
  })
  editor.becomes(hints, {
    '0:36 route53:…:hostedzone/Z08423091KQXN5R7V2M4T',
    '6:41 acm:…:certificate/06298432-e806-4b29-a222-3bcc23aa9504',
  }, 'the hints')
end)
