/** The hidden command that completion scripts call. */
export const COMPLETE = '__complete';

const BASH = `# bash completion for reeve
_reeve() {
  local mode reply
  COMPREPLY=()
  {
    IFS= read -r mode
    while IFS= read -r reply; do COMPREPLY+=("$reply"); done
  } < <(reeve ${COMPLETE} bash "\${COMP_LINE:0:COMP_POINT}" "$COMP_WORDBREAKS" 2>/dev/null </dev/null)
  case $mode in
    open) compopt -o nospace ;;
    files) compopt -o default ;;
  esac 2>/dev/null
}
complete -F _reeve reeve
`;

const ZSH = `#compdef reeve
# zsh completion for reeve
_reeve() {
  local -a answer names shown
  local row name about
  answer=("\${(@f)$(reeve ${COMPLETE} zsh "\${(@Q)words[2,CURRENT-1]}" "\${(Q)PREFIX}" 2>/dev/null </dev/null)}")
  if [[ $answer[1] == files ]]; then
    compset -P '--*='
    _files
    return
  fi
  for row in "\${(@)answer[2,-1]}"; do
    name=\${row%%$'\\t'*}
    about=\${row#*$'\\t'}
    names+=("$name")
    shown+=("$name\${about:+  -- $about}")
  done
  local -a open
  [[ $answer[1] == open ]] && open=(-S '')
  compadd -l "\${open[@]}" -d shown -a names
}
(( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
compdef _reeve reeve
`;

const FISH = `# fish completion for reeve
function __reeve_complete
  set -l words (commandline -opc)
  set -l current (commandline -ct)
  set -l plain (string unescape -- $current)
  or set plain $current
  set -l answer (reeve ${COMPLETE} fish $words[2..] "$plain" 2>/dev/null </dev/null)
  if test "$answer[1]" = files
    __fish_complete_path (string replace -r -- '^--[^=]*=' '' $current)
  else
    printf '%s\\n' $answer[2..]
  end
end
complete -c reeve -f -a '(__reeve_complete)'
`;

export const COMPLETION_SCRIPTS = { bash: BASH, zsh: ZSH, fish: FISH } as const;
