import type { SettingValues } from '../../definition/spec.js';
import type { Launch } from '../launch.js';
import type { Evaluation, ReadMode, Report } from '../../handlers/query-job.js';

/**
 * The words that a query thread shares with its owner: the number of the running job, from 1, and the
 * thread's id in the kernel.
 */
export const RUNNING = 0;
export const THREAD_ID = 1;
/** Special values of `RUNNING`: the thread has yet to take its order, or has sent the results. */
export const NOT_BEGUN = 0;
export const FINISHED = -1;

export interface ThreadData extends Launch {
  readonly progress: Int32Array;
  /** The least nice value that the thread takes. */
  readonly nice: number;
}

/** Queries on one snapshot. */
export interface Order {
  readonly root: number;
  readonly now: number;
  readonly unsafeKeys: string;
  readonly lines: readonly string[];
  /** The mode of each line. Absent if all are plain. */
  modes?: readonly ReadMode[];
  section?: SettingValues;
  /** The chunks from number `first` on. If `first` is 0, they belong to a new store. */
  memory?: { readonly first: number; readonly chunks: readonly SharedArrayBuffer[] };
}

/**
 * An array has the results of the first queries of the order. A string stands for an answer alone, and is cheaper to
 * clone.
 */
export type ThreadNote = (string | Evaluation)[] | Report | { readonly kind: 'ready' } | Unusable;

export interface Unusable {
  readonly kind: 'unusable';
  readonly reason: string;
}
