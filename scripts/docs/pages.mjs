/**
 * Pages, or parts of them, that are made from the sources. `npm run docs` writes them; test/repository keeps them up to
 * date.
 */
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { catalogue } from '@coterie/metrics';
import { errors } from '@coterie/sdk';
import { knownBugsPage } from '../../test/dist-test/simulation/known-bugs/page.js';
import { apiReports } from '../../docs/tools/api-report.mjs';
import { jsonFields } from '../../docs/tools/json-output.mjs';
import { commandsPage } from './commands.mjs';
import { fillIn } from './fill-in.mjs';
import { readCommands } from './help.mjs';
import { limitLabels } from './limits.mjs';
import { performancePage, readmePage } from './performance.mjs';
import { sections } from './settings.mjs';
import { simulationParts } from './simulation-parts.mjs';
import { plantedBugsPage } from '../../test/dist-test/simulation/planted/page.js';
import { scenarioTexts } from '../../test/dist-test/simulation/scenarios/scenarios.js';

const root = join(import.meta.dirname, '../..');
const scenarios = await scenarioTexts();
const commands = await readCommands();

/** The text of each page with generated parts, by its path. */
export function pages() {
  const figures = readJson('bench/figures.json');
  return {
    'README.md': readmePage(text('README.md'), figures, table),
    'docs/reference/performance.md': performancePage(text('docs/reference/performance.md'), figures, table),
    'docs/reference/errors.md': fillIn(text('docs/reference/errors.md'), 'codes', explainedCodes()),
    'docs/reference/configuration.md': fillIn(
      text('docs/reference/configuration.md'),
      'settings',
      settings(),
    ),
    'docs/reference/commands.md': commandsPage(commands),
    'docs/reference/cli.md': fillIn(text('docs/reference/cli.md'), 'fields', jsonOutput()),
    'docs/reference/monitoring.md': fillIn(
      fillIn(text('docs/reference/monitoring.md'), 'metrics', metrics()),
      'limits',
      table(['`source`', '`limit`'], limitLabels()),
    ),
    'docs/internals/verification.md': simulationParts(
      text('docs/internals/verification.md'),
      readJson('docs/internals/simulation.json'),
      table,
    ),
    'test/simulation/known-bugs/README.md': knownBugsPage(),
    'test/simulation/planted/README.md': plantedBugsPage(table),
    ...scenarios,
    ...apiReports(),
  };
}

/** All error codes: those of the SDK's table, and those that packages declare in an `errors.ts` of their own. */
export async function allErrors() {
  const tables = [errors];
  for (const name of readdirSync(join(root, 'packages')).sort()) {
    const own = join(root, 'packages', name, 'dist', name === 'contract' ? 'ports' : '', 'errors.js');
    if (existsSync(own)) tables.push((await import(pathToFileURL(own).href)).errors);
  }
  return Object.assign({}, ...tables);
}

/** The width of the text in lists. */
const WIDTH = 110;

const codes = await allErrors();

function explainedCodes() {
  return Object.entries(codes)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([code, { meaning, remedy }]) => `### ${code}\n\n${meaning}\n\n${remedy}\n`)
    .join('\n');
}

function settings() {
  return sections().flatMap(section).join('\n');
}

function metrics() {
  const labelled = (labels) =>
    labels.length === 0 ? '' : ` (${labels.map((label) => `\`${label}\``).join(', ')})`;
  return catalogue
    .map(({ name, labels, help }) => wrapped(`- \`${name}\`${labelled(labels)}: ${help}`))
    .join('');
}

function jsonOutput() {
  const withJson = commands.filter(({ manifest }) => manifest.flags.some(({ name }) => name === 'json'));
  return jsonFields(withJson.map(({ name }) => name))
    .map(({ commands, fields }) => wrapped(`- **${commands.join(', ')}**: ${fields}`))
    .join('');
}

function text(path) {
  return readFileSync(join(root, path), 'utf8');
}

function readJson(path) {
  return JSON.parse(text(path));
}

/** The sections whose settings belong to corosync-qdevice, and are explained in its manual. */
const QDEVICE_SECTIONS = ['quorum.device.net', 'quorum.device.heuristics'];

/** Prints a heading, the description of the section, and a list of its settings. */
function section({ path, description, settings }) {
  const keys = settings.map(({ key }) => `\`${key}\``).join(', ');
  const body = QDEVICE_SECTIONS.includes(path.join('.'))
    ? wrapped(`- See corosync-qdevice(8) for ${keys}.`)
    : list(settings);
  return [
    `${'#'.repeat(path.length + 1)} ${path.join('.')}\n`,
    ...(description === undefined ? [] : [`${description}\n`]),
    ...(settings.length === 0 ? [] : [body]),
  ];
}

/**
 * Endings of descriptions that make the rest unimportant, and the text that lists all keys of a section with such an
 * ending.
 */
const SHARED = [
  ['This setting has no effect.', 'These settings are accepted but have no effect'],
  [
    'This setting has no effect on a single subsystem.',
    'These settings have no effect on a single subsystem',
  ],
  [
    'Same as in the logging section, but only for this subsystem.',
    'Same as in the logging section, but only for this subsystem',
  ],
  ['Same as in the logging section.', 'Same as in the logging section'],
];

function list(settings) {
  const shared = ({ description }) => SHARED.find(([ending]) => description?.endsWith(ending));
  const groups = SHARED.flatMap((group) => {
    const keys = settings.filter((each) => shared(each) === group).map(({ key }) => `\`${key}\``);
    return keys.length === 0 ? [] : wrapped(`- ${group[1]}: ${keys.join(', ')}.`);
  });
  return [...settings.filter((each) => !shared(each)).map(setting), ...groups].join('');
}

function setting({ key, facts, description }) {
  const head = facts.length === 0 ? `\`${key}\`` : `\`${key}\` (${facts.join('; ')})`;
  return wrapped(description === undefined ? `- ${head}` : `- ${head}: ${description}`);
}

/** Wraps an entry of a list. No line begins with characters that would start another list. */
function wrapped(entry) {
  const lines = [];
  for (const word of entry.split(/ (?!(?:[*+-]|\d+\.)(?: |$))/)) {
    const longer = lines.length === 0 ? word : `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && longer.length <= WIDTH) lines[lines.length - 1] = longer;
    else lines.push(lines.length === 0 ? word : `  ${word}`);
  }
  return `${lines.join('\n')}\n`;
}

/** Prints a table in the format of oxfmt. */
function table(head, rows) {
  const widths = head.map((cell, i) => Math.max(3, cell.length, ...rows.map((row) => row[i].length)));
  const line = (cells) => `| ${cells.map((cell, i) => cell.padEnd(widths[i])).join(' | ')} |\n`;
  return line(head) + line(widths.map((width) => '-'.repeat(width))) + rows.map(line).join('');
}

if (process.argv[1] !== undefined && import.meta.url === pathToFileURL(process.argv[1]).href) {
  for (const [path, page] of Object.entries(pages())) writeFileSync(join(root, path), page);
}
