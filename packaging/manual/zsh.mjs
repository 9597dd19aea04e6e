/** The completion for zsh. */
import { NODES } from './proposals.mjs';

/** @param all what `proposals` returns */
export function zshCompletion({ first, topics, commands }) {
  const names = topics.map(({ name }) => name).join('|');
  return `#compdef coterie

_coterie_nodes() {
  local -a nodes
  nodes=(\${(f)"$(${NODES})"})
  [[ $1 == ids ]] && nodes=(\${(M)nodes:#<->})
  compadd -a nodes
}

# Plugins that were installed later bring further commands.
_coterie_plugins() {
  compadd -- \${(f)"$(command coterie complete -- \${words[2,CURRENT-1]} 2>/dev/null)"}
}

_coterie() {
  local -a names
  integer length=1
  [[ $words[2] == (${names}) ]] && length=2
  if ((CURRENT == 2)) && [[ $words[2] == -* ]]; then
    _arguments '(- *)'{-h,--help}'[Show help]' '(- *)'{-v,--version}'[Show the version]'
    return
  elif ((CURRENT > 2)) && [[ $words[2] != (${first.map(([word]) => word).join('|')}) ]]; then
    _coterie_plugins
    return
  elif ((CURRENT <= length + 1)); then
    case $CURRENT:$words[2] in
      2:*) names=(${described(first)}) ;;
${topics.map((topic) => `      3:${topic.name}) names=(${described(topic.commands)}) ;;`).join('\n')}
    esac
    _describe -t commands command names
    ((CURRENT == 2)) && _coterie_plugins
    return
  fi
  local command="\${(j: :)words[2,length+1]}"
  shift $length words
  ((CURRENT -= length))
  case $command in
${commands.map((command) => `    ${quoted(command.name)}) _arguments -S ${specifications(command)} ;;`).join('\n')}
  esac
}

_coterie "$@"
`;
}

function described(list) {
  return list.map(([word, text]) => quoted(`${word}:${text}`)).join(' ');
}

/** What _arguments takes. */
function specifications({ flags, args, repeated, program }) {
  return [
    ...flags.flatMap(({ names, text, value }) => {
      const explained = `[${text.replace(/[\\[\]:]/g, '\\$&')}]`;
      const rest = value === undefined ? explained : `${explained}:value:${action(value)}`;
      return names.map((name) => {
        const sign = value === undefined ? '' : name.startsWith('--') ? '=' : '+';
        const others = names.length > 1 ? `(${names.join(' ')})` : '';
        return quoted(`${others}${name}${sign}${rest}`);
      });
    }),
    ...args.map((value) => quoted(`${repeated ? '*' : ''}:value:${action(value)}`)),
    ...(program ? [quoted('(-)1:program:_command_names -e'), quoted('*::argument:_normal')] : []),
  ].join(' ');
}

function action(value) {
  // With a blank first, _arguments adds no options to the call.
  const actions = {
    files: '_files',
    folders: '_files -/',
    nodes: ' _coterie_nodes',
    ids: ' _coterie_nodes ids',
  };
  if (typeof value === 'string') return actions[value];
  return value.length === 0 ? '' : `(${value.join(' ')})`;
}

function quoted(text) {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
