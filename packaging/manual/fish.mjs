/** The completion for fish. */
import { NODES } from './proposals.mjs';

const actions = {
  files: ['-r', '-F'],
  folders: ['-x', '-a', "'(__fish_complete_directories)'"],
  nodes: ['-x', '-a', "'(__coterie_nodes)'"],
  ids: ['-x', '-a', `'(__coterie_nodes | string match -rv "[^0-9]")'`],
};

/** @param all what `proposals` returns */
export function fishCompletion({ first, topics, commands }) {
  return `# Completion of the command coterie for fish.

function __coterie_nodes
    ${NODES}
end

# Whether the words before the cursor are exactly these.
function __coterie_after
    set -l words (commandline -opc)
    set -e words[1]
    test "$words" = "$argv"
end

# Whether the words before the cursor begin with these.
function __coterie_in
    set -l words (commandline -opc)
    set -e words[1]
    string match -q -- "$argv *" "$words "
end

# Plugins that were installed later bring further commands.
function __coterie_plugins
    set -l words (commandline -opc)
    set -e words[1]
    set -l known ${first.map(([word]) => word).join(' ')}
    if command -q coterie; and not contains -- "$words[1]" $known
        for word in (command coterie complete -- $words 2>/dev/null)
            set -q words[1]; or not contains -- $word $known; and echo $word
        end
    end
end

complete -c coterie -f -a '(__coterie_plugins)'
complete -c coterie -n __coterie_after -s h -l help -d 'Show help'
complete -c coterie -n __coterie_after -s v -l version -d 'Show the version'
${first.map(([word, text]) => next('__coterie_after', word, text)).join('\n')}
${topics.flatMap(({ name, commands: of }) => of.map(([word, text]) => next(`'__coterie_after ${name}'`, word, text))).join('\n')}
${commands.flatMap(lines).join('\n')}
`;
}

function next(condition, word, text) {
  return `complete -c coterie -n ${condition} -a ${word} -d ${quoted(text)}`;
}

function lines({ name, flags, args, program }) {
  const begin = `complete -c coterie -n '__coterie_in ${name}'`;
  return [
    ...flags.map(({ names, text, value }) => {
      const spelt = names.map((flag) =>
        flag.startsWith('--') ? `-l ${flag.slice(2)}` : `-s ${flag.slice(1)}`,
      );
      return [begin, ...spelt, ...(value === undefined ? [] : proposed(value)), '-d', quoted(text)].join(' ');
    }),
    ...args.filter((value) => value.length > 0).map((value) => [begin, ...proposed(value)].join(' ')),
    ...(program
      ? [
          `complete -c coterie -n '__coterie_in ${name}; and contains -- -- (commandline -opc)' -F -a '(__fish_complete_command)'`,
        ]
      : []),
  ];
}

function proposed(value) {
  if (typeof value === 'string') return actions[value];
  return value.length === 0 ? ['-x'] : ['-x', '-a', quoted(value.join(' '))];
}

function quoted(text) {
  return `'${text.replace(/[\\']/g, '\\$&')}'`;
}
