import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { childrenOf, now, until } from '@coterie/test-support';
import { withRing } from '@coterie/test-support/cluster/with-ring';
import { printTable } from '../report.js';

const COUNTS = ['1', '250', '500', '1000'];

/** Starts and stops a daemon with so many programs. */
export async function measureScale(): Promise<void> {
  const results = new Map<string, Record<string, number>>();
  for (const count of COUNTS) {
    const program = (i: number): string =>
      `process {\nname: p${i}\ncommand: echo up; exec sleep 600\nrequires_quorum: yes\n}\n`;
    const sections = `sam {\n${Array.from({ length: Number(count) }, (_, i) => program(i)).join('')}}`;
    const began = now();
    await withRing({ nodes: 1, sections }, async (cluster) => {
      const node = cluster.node(1);
      await until(() => node.log().split('| up\n').length > Number(count), 'all programs', 300_000, 100);
      const figures = {
        'start, ms': now() - began,
        "CPU time of the ring's thread, ms": Number.parseInt(read(node.pid, 'schedstat')) / 1e6,
        'daemon, MiB': memoryOf(node.pid),
        'keepers, MiB': childrenOf(node.pid, 'coterie-keeper').reduce((sum, pid) => sum + memoryOf(pid), 0),
      };
      const stopped = now();
      await node.stop();
      results.set(count, { ...figures, 'stop, ms': now() - stopped });
    });
  }
  const rows = Object.keys(results.get('1')!).map(
    (name) => [name, (count: string) => results.get(count)![name]] as const,
  );
  printTable('the cost of programs', 'programs', COUNTS, new Map(rows));
}

function read(pid: number, file: string): string {
  return readFileSync(join('/proc', `${pid}`, file), 'utf8');
}

/** The proportional set size. */
function memoryOf(pid: number): number {
  return Number(/^Pss: +(\d+)/m.exec(read(pid, 'smaps_rollup'))![1]) / 1024;
}
