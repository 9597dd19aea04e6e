/*
 * What the archive costs. The part `writes` measures the CPU time that three members spend on a write, with the archive
 * and without it. The part `at` compares `coterie sql --at` with `coterie sql --backup`.
 *
 * usage: npm run bench -- archive [--parts writes --rounds 7 --seconds 2 --callers 128 --folder /var/tmp]
 *        npm run bench -- archive --parts at [--rounds 3 --rows 100000 --changes 1000000]
 */
import { rmSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { temporaryFolder } from '@coterie/test-support';
import { measureReading } from './archive/reading.js';
import { measureWrites } from './archive/writes.js';

const { values } = parseArgs({
  options: {
    parts: { type: 'string', default: 'writes' },
    rounds: { type: 'string' },
    seconds: { type: 'string', default: '2' },
    callers: { type: 'string', default: '128' },
    rows: { type: 'string', default: '100000' },
    changes: { type: 'string', default: '1000000' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const PARTS: Record<string, (folder: string) => Promise<void>> = {
  writes: (folder) =>
    measureWrites(folder, Number(values.rounds ?? 7), Number(values.seconds), Number(values.callers)),
  at: (folder) =>
    measureReading(folder, Number(values.rounds ?? 3), Number(values.rows), Number(values.changes)),
};

for (const name of values.parts.split(',')) {
  const measure = PARTS[name];
  if (measure === undefined) throw new RangeError(`--parts takes ${Object.keys(PARTS).join(' and ')}`);
  const folder = temporaryFolder('coterie-bench-', values.folder);
  await measure(folder).finally(() => rmSync(folder, { recursive: true, force: true }));
}
