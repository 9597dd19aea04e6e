import { bugs } from '../planted/bugs.js';
import { areas, type Area } from './areas.js';
import type { KnownBug, Scenario, SuiteTest } from './known-bug.js';

/** README.md of this folder. */
export function knownBugsPage(): string {
  const rows = areas.flatMap((area) => area.rows);
  const finders = rows.flatMap(findersOf);
  const planted = new Set(finders.flatMap(({ finds }) => finds));
  const left = rows.filter((row) => findersOf(row).every(({ finds }) => finds.length === 0));
  return `# Known bugs

\`npm run docs\` generates this page from the files beside it.

corosync, libqb and kronosnet had these bugs and fixed them. Each entry says what went wrong, and which test would notice the same
bug in Coterie. To prove that, a test plants the bug (\`test/simulation/planted\`) and checks that the named test or scenario fails. ${planted.size} bugs are
planted for ${rows.length - left.length} entries. The other ${left.length} entries say why none is planted.

${areas.map(section).join('\n')}`;
}

function section({ title, file, rows }: Area): string {
  return `## ${title}\n\nScenarios without a file are in \`${file}.ts\`.\n\n${rows.map(entry).join('\n')}`;
}

function entry(bug: KnownBug): string {
  const notes = [...findersOf(bug).map(describe), ...(bug.remark === undefined ? [] : [bug.remark])];
  return `**${bug.row}.** ${bug.symptom}\n\n${notes.map((note) => `- ${note}\n`).join('')}`;
}

function describe(finder: Scenario | SuiteTest): string {
  const title = 'file' in finder ? `**${finder.test}** (\`${finder.file}\`)` : `**${finder.name}**`;
  const planted = finder.finds.map((name) => `\`${name}\` (${bugs.find((bug) => bug.name === name)?.what})`);
  const found = planted.length === 0 ? '' : ` Finds ${planted.join(', ')}.`;
  return `${title}. ${finder.property}${found}`;
}

function findersOf({ scenarios = [], tests = [] }: KnownBug): readonly (Scenario | SuiteTest)[] {
  return [...scenarios, ...tests];
}
