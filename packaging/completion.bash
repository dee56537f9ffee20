# Bash completion for kiwi-node. It reads the program's --help, so it has no list of its own to keep up.
# shellcheck shell=bash

_kiwi_node() {
  local program="${1/#\~\//$HOME/}" word="$2" previous="$3" help subcommands value
  help="$("$program" --help 2>/dev/null)" || return
  subcommands="$(sed -n 's/^  kiwi-node \([a-z-]*\).*/\1/p' <<<"$help")"
  if [ "$COMP_CWORD" -gt 1 ] && grep -qxF -- "${COMP_WORDS[1]}" <<<"$subcommands"; then
    help="$("$program" "${COMP_WORDS[1]}" --help 2>/dev/null)"
  fi
  # Bash splits --flag=value into three words.
  [ "$previous" != = ] || previous="${COMP_WORDS[COMP_CWORD - 2]}"
  [ "${COMP_WORDS[COMP_CWORD]}" != = ] || previous="${COMP_WORDS[COMP_CWORD - 1]}" word=
  value="$(flag="$previous" awk '/^  --/ && $1 == ENVIRON["flag"] {print $2}' <<<"$help")"

  local choices=(-W '')
  case "$value" in
    FILE) choices=(-f) ;;
    DATADIR | FOLDER) choices=(-d) ;;
    *'|'*) choices=(-W "${value//|/ }") ;;
    '')
      if [[ $word != -* && $COMP_CWORD -eq 1 ]]; then
        choices=(-W "$subcommands")
      elif [[ $word != -* && $help == *Positionals:* ]]; then
        choices=(-d)
      else
        choices=(-W "$(sed -nE 's/^  (-.,)?(--[a-z0-9-]+).*/\2/p' <<<"$help")")
      fi
      ;;
  esac
  [ "${choices[0]}" = -W ] || compopt -o filenames 2>/dev/null
  mapfile -t COMPREPLY < <(compgen "${choices[@]}" -- "$word")
}
complete -F _kiwi_node kiwi-node
