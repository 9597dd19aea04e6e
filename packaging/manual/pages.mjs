/** The pages of the manual: coterie(1), coteried(8) and coterie.conf(5). */
import { readFileSync } from 'node:fs';
import { USAGE } from '../../packages/core/dist/adapters/command-line.js';
import { sections } from '../../scripts/docs/settings.mjs';
import { readCommands } from '../../scripts/docs/help.mjs';
import { below, table } from './markdown.mjs';
import { entry, heading, literal, page, paragraph, subheading } from './roff.mjs';

const { version } = JSON.parse(
  readFileSync(new URL('../../packages/cli/package.json', import.meta.url), 'utf8'),
);

/** Returns the pages by their files' names. @param date of the pages, as YYYY-MM-DD */
export async function manualPages(date) {
  return {
    'man1/coterie.1': page('coterie', 1, date, version, await commandPage()),
    'man5/coterie.conf.5': page('coterie.conf', 5, date, version, configurationPage()),
    'man8/coteried.8': page('coteried', 8, date, version, daemonPage()),
  };
}

async function commandPage() {
  const commands = await readCommands();
  const groups = Object.assign({}, ...commands.map((command) => command.groups));
  const members = (name) => {
    const all = commands.flatMap((command) => command.groups[name] ?? []);
    return [...new Map(all).entries()].sort(([a], [b]) => (a < b ? -1 : 1));
  };
  return [
    name('coterie', 'run, inspect and control a cluster'),
    heading('Synopsis'),
    paragraph('`coterie` COMMAND [ARGUMENTS] [FLAGS]'),
    heading('Description'),
    below('docs/reference/cli.md', 'The command line', 1),
    heading('Which daemon'),
    below('docs/reference/cli.md', 'Which daemon'),
    heading('Commands'),
    ...commands.flatMap(commandSection),
    ...Object.keys(groups)
      .sort()
      .flatMap((group) => [
        heading(`${group} flags`),
        ...members(group).map(([flag, text]) => entry(flag, text)),
      ]),
    heading('Exit status'),
    table('docs/reference/cli.md', 'Exit code'),
    seeAlso('coteried(8)', 'coterie.conf(5)'),
  ];
}

function commandSection({ name, usage, summary, description, args, flags, groups, examples }) {
  const others = Object.entries(groups).map(([group]) => `${group} FLAGS`);
  return [
    subheading(`coterie ${name}`),
    paragraph(`${summary}.`),
    ...usage.split('\n').map((line) => paragraph(`\`${line}\``)),
    // A description with lines of its own is a table.
    ...(description === ''
      ? []
      : [description.includes('\n') ? literal(description) : paragraph(description)]),
    ...[...args, ...flags].map(([label, text]) => entry(label, text)),
    ...(others.length === 0 ? [] : [paragraph(`See also ${others.join(' and ')}.`)]),
    ...(examples.length === 0 ? [] : [paragraph('Examples:'), literal(examples.join('\n'))]),
  ];
}

function daemonPage() {
  const [synopsis, , ...options] = USAGE.split('\n');
  return [
    name('coteried', 'the daemon of a Coterie cluster'),
    heading('Synopsis'),
    paragraph(synopsis.replace(/^Usage: (\S+)/, '`$1`')),
    heading('Description'),
    below('README.md', 'Coterie'),
    heading('Options'),
    ...options.map((line) => entry(...line.trim().split(/ {2,}/))),
    heading('What a node needs'),
    table('docs/reference/daemon.md', 'What'),
    heading('Signals'),
    table('docs/reference/daemon.md', 'Signal'),
    heading('Exit status'),
    table('docs/reference/errors.md', 'Code'),
    seeAlso('coterie(1)', 'coterie.conf(5)'),
  ];
}

function configurationPage() {
  return [
    name('coterie.conf', 'the settings of coteried in corosync.conf'),
    heading('Description'),
    below('docs/reference/configuration.md', 'Configuration'),
    ...['Syntax', 'Links and encryption', 'Reload'].flatMap((part) => [
      heading(part),
      below('docs/reference/configuration.md', part),
    ]),
    ...sections().flatMap(({ path, description, settings }) => [
      path.length === 1 ? heading(`Section ${path[0]}`) : subheading(path.join('.')),
      ...(description === undefined ? [] : [paragraph(description)]),
      ...settings.map(({ key, facts, description: text = '' }) =>
        entry(key, facts.length === 0 ? text : `${text} (${facts.join('; ')})`),
      ),
    ]),
    seeAlso('coteried(8)', 'coterie(1)'),
  ];
}

function name(of, what) {
  return `${heading('Name')}${of} \\- ${what}\n`;
}

function seeAlso(...others) {
  return `${heading('See also')}${others.map((other) => `.BR ${other.replace('(', ' (')}`).join(' ,\n')}\n`;
}
