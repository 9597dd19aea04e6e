import type { Limit } from './verdict.js';

export const MIB = 2 ** 20;

/** What the soak samples, and by how much each may rise. The README gives the reasons. */
export const MEASURES = {
  rss: { unit: 'MiB', rise: 8 * MIB, share: 0.05 },
  heap: { unit: 'MiB', rise: MIB, share: 0.02 },
  external: { unit: 'MiB', rise: 2 * MIB, share: 0.05 },
  descriptors: { unit: '', rise: 8 },
  threads: { unit: '', rise: 2 },
  children: { unit: '', ceiling: 7 },
  state: { unit: 'MiB', rise: MIB, share: 0.1 },
  history: { unit: 'MiB', ceiling: 9 * MIB },
  archive: { unit: 'MiB', ceiling: 256 * MIB },
  run: { unit: 'MiB', rise: 8192 },
  shm: { unit: 'MiB', rise: 8192 },
} as const satisfies Record<string, Limit & { unit: string }>;

export type Measure = keyof typeof MEASURES;
export type Usage = Partial<Record<Measure, number>>;

export interface Sample extends Usage {
  /** A node, such as `daemon 1`, its largest child process, or the load generator. */
  readonly subject: string;
  readonly seconds: number;
}
