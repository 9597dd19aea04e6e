/*
 * Measures two costs that must not depend on an engine's size, on one member, in CPU time of all threads:
 * - an end user's query through `withOptions`, as a server makes it for each request, in engines with 30 and with 300
 *   calls. The floor is the same query through a view that is kept.
 * - a search without an index, as `--where` makes it, for each row of a table with 20,000 and with 200,000 rows. The
 *   floor is a query that scans the table.
 *
 * usage: npm run bench -- large [--calls 5000] [--rows 20000,200000] [--before CHECKOUT]
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT, freeUdpPort, temporaryFolder } from '@coterie/test-support';
import { printTable } from './report.js';

const { values } = parseArgs({
  options: {
    calls: { type: 'string', default: '5000' },
    rows: { type: 'string', default: '20000,200000' },
    before: { type: 'string' },
  },
});
const checkouts: Record<string, string> = {
  ...(values.before !== undefined && { before: resolve(values.before) }),
  now: ROOT,
};

const results: Record<string, Record<string, number>> = {};
for (const [column, checkout] of Object.entries(checkouts)) {
  const cwd = temporaryFolder('coterie-large-');
  try {
    symlinkSync(join(checkout, 'node_modules'), join(cwd, 'node_modules'));
    for (const name of ['engines.js', 'member.js'])
      copyFileSync(join(import.meta.dirname, 'large', name), join(cwd, name));
    writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }');
    const args = ['member.js', `${await freeUdpPort()}`, values.calls, values.rows];
    const output = execFileSync(process.execPath, args, {
      cwd,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    results[column] = JSON.parse(output) as Record<string, number>;
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
const rows = new Map(
  Object.keys(results['now']!).map((row) => [row, (column: string) => results[column]![row]]),
);
printTable(`Node.js ${process.version}: microseconds of CPU time`, 'task', Object.keys(checkouts), rows);
