/** What a shell can propose for each word of a command line of coterie. */
import { sections } from '../../scripts/docs/settings.mjs';
import { readCommands, readTopics } from '../../scripts/docs/help.mjs';

/**
 * Prints the numbers and names of the nodes in corosync.conf: all three shells run it. Names with other characters would have
 * to be quoted.
 */
export const NODES = `cat /etc/coterie/corosync.conf /etc/corosync/corosync.conf 2>/dev/null | awk -F: '
  { gsub(/[ \\t\\r]/, "") }
  /[{]$/ { if (++depth == 1) section = $1 }
  /^[}]/ { depth-- }
  section == "nodelist{" && $1 ~ /^(nodeid|name)$/ && $2 ~ /^[A-Za-z0-9_.-]+$/ { print $2 }' | sort -u`;

/**
 * Values by the name with which the help shows them, or by the command and that name. A list has the words themselves.
 * An empty list: there is a value, and nothing to propose.
 */
const byLabel = {
  FILE: 'files',
  FILES: 'files',
  FOLDER: 'folders',
  NODE: 'nodes',
  'kill ID': 'ids',
  KEY: sections()
    .filter(({ repeated }) => !repeated)
    .flatMap(({ path, settings }) => settings.map(({ key }) => [...path, key].join('.')))
    .filter((key) => !key.includes('NAME')),
  PREFIX: [...sections().map(({ path }) => `${path.join('.')}.`), 'runtime.', 'stats.', 'cluster.'],
};

/**
 * Returns the `first` words (commands and topics) as pairs of a word and what it means, the commands of each topic in the same
 * way, and all `commands`: `name`, `flags` (`names`, `text`, and `value` if they take one), the values of the `args`, whether
 * the last one can be `repeated`, and whether a `program` follows after "--".
 */
export async function proposals() {
  const commands = await readCommands();
  const summaries = new Map(commands.map(({ name, summary }) => [name, summary]));
  const topics = (await readTopics()).filter(({ name }) => !summaries.has(name));
  const single = [...summaries].filter(([name]) => !name.includes(' '));
  return {
    first: [...single, ...topics.map(({ name, description }) => [name, description])].sort(byWord),
    topics: topics.map(({ name }) => ({
      name,
      commands: [...summaries]
        .filter(([command]) => command.startsWith(`${name} `))
        .map(([command, summary]) => [command.slice(name.length + 1), summary]),
    })),
    commands: commands.map(({ name, usage, manifest: { args, flags, strict } }) => ({
      name,
      flags: [
        ...flags.map((flag) => option(name, flag)),
        { names: ['--help', '-h'], text: 'Show help' },
      ].flat(),
      args: args.map((arg) => valueOf(name, arg.options, arg.name.toUpperCase())),
      repeated: strict === false && args.length > 0,
      program: usage.includes(' -- PROGRAM'),
    })),
  };
}

function byWord(a, b) {
  return a[0] < b[0] ? -1 : 1;
}

function option(command, flag) {
  const { name, char, summary, description = '', type, allowNo, options, helpValue } = flag;
  const text = summary ?? description;
  const names = [`--${name}`, ...(char === undefined ? [] : [`-${char}`])];
  if (type === 'option') return { names, text, value: valueOf(command, options, helpValue) };
  return allowNo
    ? [
        { names, text },
        { names: [`--no-${name}`], text: `Not: ${text}` },
      ]
    : { names, text };
}

function valueOf(command, options, label) {
  return options ?? byLabel[`${command} ${label}`] ?? byLabel[label] ?? [];
}
