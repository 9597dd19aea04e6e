import type { SettingValues } from '../../definition/spec.js';
import type { EngineSource } from '../../definition/version.js';
import type { Launch } from '../launch.js';
import type { Evaluation, ReadMode, ReadView, Report } from '../../handlers/query-job.js';

/**
 * The words that a query thread shares with its owner: the number of the running job, from 1, the thread's id in the
 * kernel, and the number of the engine whose code has run last.
 */
export const RUNNING = 0;
export const THREAD_ID = 1;
export const ENGINE = 2;
export const PROGRESS_BYTES = 3 * Int32Array.BYTES_PER_ELEMENT;
/** Special values of `RUNNING`: the thread has begun no query of its request, or has answered the request. */
export const NOT_BEGUN = 0;
export const FINISHED = -1;
/** The value of `ENGINE` while the thread starts. */
export const NO_ENGINE = 0;
export const MAX_BATCH_JOBS = 256;
/** Queries must leave this much of the container free. */
export const RESERVE_BYTES = 32 * 1024 * 1024;

export interface ThreadData extends Omit<Launch, 'source'> {
  readonly progress: Int32Array;
  /**
   * The milliseconds that each query of the last order has taken, in shared memory. The owner counts the queries,
   * because the counts that a thread kept would be lost when it is terminated.
   */
  readonly durations: Float64Array;
  /** The least nice value that the thread takes. */
  readonly nice: number;
  readonly processBytes: number;
}

/** Precedes the first order of an engine. */
export interface ImportRequest {
  readonly engine: number;
  readonly source: EngineSource;
}

/** Queries on one snapshot. */
export interface Order extends Pick<ReadView, 'root' | 'now' | 'unsafeKeys'> {
  readonly engine: number;
  readonly lines: readonly string[];
  /** The mode of each line. Absent if all are plain. */
  modes?: readonly ReadMode[];
  section?: SettingValues;
  /** The chunks from number `first` on. If `first` is 0, they belong to a new store. */
  memory?: { readonly first: number; readonly chunks: readonly SharedArrayBuffer[] };
}

/** The results of the first queries of an order. A string stands for an answer alone, and is cheaper to clone. */
export type Results = (string | Evaluation)[];

export type ImportResult =
  | { readonly kind: 'imported' }
  | { readonly kind: 'unusable'; readonly reason: string }
  /** The thread reads modules from their files, and one has changed. A new thread takes them from the record. */
  | { readonly kind: 'outdated' };

export type ThreadNote =
  | Results
  | ImportResult
  | { readonly kind: 'report'; readonly engine: number; readonly report: Report };
