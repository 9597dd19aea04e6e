/** The completion for bash. */
import { NODES } from './proposals.mjs';

/** @param all what `proposals` returns */
export function bashCompletion({ first, topics, commands }) {
  const offers = [
    [`':0'`, list(first)],
    ...topics.map((topic) => [`'${topic.name}:0'`, list(topic.commands)]),
    ...commands.flatMap(({ name, flags, args, repeated }) => [
      ...flags
        .filter(({ value }) => value !== undefined)
        .map(({ names, value }) => [names.map((flag) => `'${name}:${flag}'`).join(' | '), offer(value)]),
      ...args.map((value, place) => [repeated ? `'${name}:'[0-9]*` : `'${name}:${place}'`, offer(value)]),
    ]),
  ];
  const withValue = commands.flatMap(({ flags }) =>
    flags.filter(({ value }) => value !== undefined).flatMap(({ names }) => names),
  );
  return `# Completion of the command coterie for bash.

_coterie_nodes() {
  ${NODES}
}

_coterie() {
  local current=\${COMP_WORDS[COMP_CWORD]} command='' flag='' offer='' word
  local -i place=0 i
  COMPREPLY=()
  # bash divides --flag=value at the sign.
  [[ $current == = ]] && current=''
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=\${COMP_WORDS[i]}
    if [[ $word == = ]]; then
      continue
    elif [[ -n $flag ]]; then
      flag=''
      continue
    fi
    case $word in
      --)
        # A program follows.
        if ((i + 1 == COMP_CWORD)); then
          mapfile -t COMPREPLY < <(compgen -c -- "$current")
        else
          compopt -o default
        fi
        return
        ;;
      ${[...new Set(withValue)].map(String).sort().join(' | ')}) flag=$word ;;
      -*) ;;
      *)
        case $command in
          '' | ${topics.map(({ name }) => name).join(' | ')}) command=\${command:+$command }$word ;;
          *) place+=1 ;;
        esac
        ;;
    esac
  done
  if [[ -z $flag && $current == -* ]]; then
    case $command in
${cases(commands.map(({ name, flags }) => [`'${name}'`, flags.flatMap(({ names }) => names).join(' ')]))}
      '') offer='--help --version' ;;
    esac
  else
    case $command:\${flag:-$place} in
${cases(offers.filter(([, offered]) => offered !== ''))}
    esac
  fi
  # Plugins that were installed later bring further commands.
  case $command in
    ${first.map(([word]) => word).join(' | ')} | ${topics.map(({ name }) => `'${name} '*`).join(' | ')}) ;;
    *) offer+=" $(command coterie complete -- "\${COMP_WORDS[@]:1:COMP_CWORD-1}" 2>/dev/null)" ;;
  esac
  case $offer in
    @files)
      compopt -o filenames
      mapfile -t COMPREPLY < <(compgen -f -- "$current")
      return
      ;;
    @folders)
      compopt -o filenames
      mapfile -t COMPREPLY < <(compgen -d -- "$current")
      return
      ;;
    @nodes) offer=$(_coterie_nodes) ;;
    @ids) offer=$(_coterie_nodes | grep -x '[0-9]*') ;;
  esac
  while read -r word; do
    [[ -n $word && $word == "$current"* ]] && COMPREPLY+=("$word")
  done < <(sort -u <<<"\${offer// /$'\\n'}")
}

complete -F _coterie coterie
`;
}

function list(described) {
  return described.map(([word]) => word).join(' ');
}

function offer(value) {
  return typeof value === 'string' ? `@${value}` : value.join(' ');
}

function cases(list) {
  return list.map(([pattern, offered]) => `      ${pattern}) offer='${offered}' ;;`).join('\n');
}
