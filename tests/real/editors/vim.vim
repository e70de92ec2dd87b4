" Tests diagnostics, hover and a quick fix in Vim with ALE, configured as in docs/guide/editors.md.
set nocompatible hidden
let g:ale_disable_lsp = 0
let g:ale_hover_to_preview = 1
let g:ale_lint_delay = 50
let g:ale_linters_explicit = 1
let g:ale_linters = {'terraform': ['gantrycd']}
let g:ale_virtualtext_cursor = 0
packadd ale
execute 'source' $GANTRYCD_CONFIGURATION

function! Check(ok, what) abort
  if !a:ok
    call writefile(['not true: ' . a:what], '/dev/stderr', 'a')
    cquit!
  endif
endfunction

function! WaitFor(expression) abort
  for _ in range(6000)
    if eval(a:expression)
      return 1
    endif
    sleep 50m
  endfor
  return 0
endfunction

" Returns the diagnostics of the current buffer.
function! Found() abort
  return ale#engine#GetLoclist(bufnr(''))
endfunction

" Returns the numbers of the preview windows, which is where ALE shows hovers.
function! Previews() abort
  return filter(range(1, winnr('$')), {_, it -> getwinvar(it, '&previewwindow')})
endfunction

execute 'edit' $GANTRYCD_EXAMPLE . '/emulators/bob/providers.tf'
set filetype=terraform
ALELint
call Check(WaitFor('len(Found()) == 1'), 'there is one diagnostic: ' . string(Found()))
let s:found = Found()[0]
" Line 22, column 45 is the start of the malformed realm `localstack/bob`.
call Check(s:found.lnum == 22 && s:found.col == 45, string(s:found))
call Check(s:found.text =~# 'realm', string(s:found))

call cursor(22, 45)
ALEHover
call Check(WaitFor('len(Previews()) > 0'), 'there is a hover')
let s:text = join(getbufline(winbufnr(Previews()[0]), 1, '$'))
call Check(s:text =~# 'removes the identity', s:text)
pclose

call cursor(22, 45)
" ALE prompts for the number of the fix even if there is only one, so stub out the prompt.
runtime autoload/ale/util.vim
function! ale#util#Input(message, value, ...) abort
  return '1'
endfunction
ALECodeAction
call Check(WaitFor('getline(22) =~# "\"localstack-bob\""'), getline(22))
" Lint explicitly, because autocommands don't run during a script.
ALELint
call Check(WaitFor('len(Found()) == 0'), 'there are no diagnostics: ' . string(Found()))
ALEStopAllLSPs
qall!
