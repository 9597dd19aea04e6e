import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cSource } from '@coterie/test-support';
import { describeScenarios } from './scenario.js';
import type { Site } from './site.js';

const MB = 1_000_000;
/** Milliseconds for all messages. Many daemons share the processors. */
const PATIENCE = 400_000;

interface Bulk {
  readonly senders: readonly number[];
  readonly count: number;
  readonly sizes: readonly [smallest: number, largest: number];
  /** When the program dispatches: see cpg-bulk.c. */
  readonly reads: 'between' | 'again';
}

/** Runs a single-threaded C program on each sender. Each must get the messages of all. */
async function exchange(site: Site, { senders, count, sizes, reads }: Bulk): Promise<void> {
  const program = join(site.folder, 'cpg-bulk');
  const source = cSource('cpg-bulk');
  execFileSync('gcc', ['-O1', '-Wall', '-o', program, source, '-lcpg']);
  const numbers = [senders.length, count, ...sizes].map(String);
  await Promise.all(
    senders.map(async (id) => {
      const [file, ...args] = site.node(id).machine.command(program, ...numbers, reads);
      // libcpg writes a line to standard error for each repeated fragment.
      const options = { timeout: PATIENCE, maxBuffer: 100 * MB };
      const output = await new Promise<string>((resolve) =>
        execFile(file, args, options, (_, out) => resolve(out)),
      );
      assert.equal(output, `got ${senders.length * count}\n`);
    }),
  );
}

function tooLarge(pid: number): string | undefined {
  const kilobytes = Number(/^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
  return kilobytes < 300_000 ? undefined : `the daemon has ${kilobytes} kB`;
}

describeScenarios('Large messages of single-threaded programs', [
  {
    title: 'two programs that dispatch between messages of 3 to 20 MB get all 48 while a third node restarts',
    async run(site) {
      await site.boot();
      const before = await site.counter(3, 'mcast_rx');
      const restart = async (): Promise<void> => {
        await site.until('the traffic', async () =>
          (await site.counter(3, 'mcast_rx')) > before + 100 ? undefined : 'node 3 has got little',
        );
        await site.node(3).stop();
        site.node(3).start();
        await site.formed();
      };
      const bulk = { senders: [1, 2], count: 24, sizes: [3 * MB, 20 * MB], reads: 'between' } as const;
      await Promise.all([exchange(site, bulk), restart()]);
      if (site.kind === 'coteried')
        await site.until('the release of the backlog', () => tooLarge(site.node(1).pid));
    },
  },
  {
    title: 'two programs that dispatch only after TRY_AGAIN get all messages of 0.1 to 8 MB',
    nodes: 2,
    async run(site) {
      await site.boot();
      await exchange(site, { senders: [1, 2], count: 20, sizes: [MB / 10, 8 * MB], reads: 'again' });
    },
  },
  {
    title: 'a program gets its own message of 100 MB, although it cannot dispatch while it sends',
    nodes: 1,
    async run(site) {
      await site.boot();
      await exchange(site, { senders: [1], count: 1, sizes: [100 * MB, 100 * MB], reads: 'between' });
    },
  },
]);
