/** docs/reference/commands.md, from the same sources as --help and the man pages. */
import { USAGE } from '../../packages/core/dist/adapters/command-line.js';

/** The flags of the commands that talk to a daemon, as a synopsis has them, and their abbreviation. */
const DAEMON = ['[--run-dir FOLDER] [--node ID]', '[DAEMON]'];
/** An argument or a flag that so many commands have with the same text is explained once. */
const MIN_SHARERS = 3;
/** An optional flag of a synopsis that neither needs nor excludes another. */
const OPTIONAL_FLAG = / \[(-[\w-]+)(?: [^-\s\]][^\s\]]*)?\](?!\.)/g;

/** @param commands as `readCommands` lists them */
export function commandsPage(commands) {
  const shared = new Map([
    ...commands.flatMap(({ groups }) => Object.values(groups).flat()),
    ...repeated(commands.flatMap(({ args, flags }) => [...args, ...flags])),
  ]);
  const [synopsis, , ...options] = USAGE.trimEnd().split('\n');
  return [
    '# Commands and flags\n',
    "This generated page lists every command and flag. `coterie COMMAND --help` and `man coterie` also describe each command in detail, with examples.\n[The command line](cli.md) describes the exit codes and the JSON output. The daemon's options are listed [at the end](#coteried).\n",
    '## Shared arguments and flags\n',
    `Several commands share the following arguments and flags. A command accepts only those that appear in its synopsis. If a command's section explains one of them again, that explanation applies. In a synopsis, \`${DAEMON[1]}\` stands for \`${DAEMON[0]}\`, and \`[FLAGS]\` stands for the flags that are listed in the command's section.\n`,
    list([...shared]),
    ...commands.flatMap((command) => section(command, shared)),
    '## coteried\n',
    block('text', synopsis.replace('Usage: ', '')),
    list(options.map((line) => line.trim().split(/ {2,}/))),
  ].join('\n');
}

/** The pairs of a label and a text that occur at least MIN_SHARERS times. */
function repeated(entries) {
  const times = ([label, text]) => entries.filter((other) => other[0] === label && other[1] === text).length;
  return entries.filter((entry) => times(entry) >= MIN_SHARERS);
}

/** The descriptions and examples are left to --help and the man page, because the manual's other pages cover them. */
function section({ name, usage, summary, args, flags }, shared) {
  const own = [...args, ...flags].filter(([label, text]) => shared.get(label) !== text);
  return [
    `## coterie ${name}\n`,
    block('text', shortened(usage, own)),
    `${escaped(summary)}.\n`,
    list(own),
  ].filter((part) => part !== '');
}

/** The synopsis, with `[FLAGS]` for the optional flags that the list below it explains, if there are several. */
function shortened(usage, entries) {
  const short = usage.replace(DAEMON[0], DAEMON[1]);
  const listed = new Set(entries.flatMap(([label]) => label.replace('[no-]', '').match(/-[\w-]+/g) ?? []));
  const optional = [...short.matchAll(OPTIONAL_FLAG)].filter(([, flag]) => listed.has(flag));
  // Several lines are alternative forms of the command.
  if (optional.length < 2 || short.includes('\n')) return short;
  return `${optional.reduce((rest, [whole]) => rest.replace(whole, ''), short)} [FLAGS]`;
}

function list(entries) {
  return entries.map(([label, text]) => `- \`${label}\`${text ? `: ${escaped(text)}` : ''}\n`).join('');
}

function block(language, code) {
  return `\`\`\`${language}\n${code}\n\`\`\`\n`;
}

/** Help is plain text, in which Markdown would find tags and emphasis. */
function escaped(text) {
  return text.replace(/[<*]/g, '\\$&').replace(/\s+/g, ' ');
}
