import type { SettingValues } from '../../definition/spec.js';
import type { Pair } from '../../storage/keyspace.js';

/*
 * Lines of JSON between a node and its trial process, on the child's descriptor 3. Each line of the child gets one
 * answer.
 */

export const TRIAL_FD = 3;
/** The exit code of a child that has survived its job, and is of no further use. */
export const STOPPED = 117;

export interface TrialJob {
  readonly kind: 'command' | 'query' | 'timer';
  /** The call, serialised. */
  readonly line: string;
  readonly caller: string;
  readonly operator?: string | undefined;
}

export interface TrialOrder extends TrialJob {
  readonly now: number;
  readonly settings: SettingValues;
  /** A job that can be stopped after this time has survived: a node stops it in the same way. */
  readonly limitMs: number;
}

export type TrialRequest =
  /** The child has survived its last job, if it had one. The answer is a {@link TrialOrder}. */
  | readonly ['next']
  /** The answer is the value, or null. */
  | readonly ['get', key: string]
  /** The answer is the number of keys in the range. */
  | readonly ['count', from: string, to: string]
  /** The answer is the first pairs of the range, in that direction. */
  | readonly ['seek', from: string, to: string, reverse: boolean];

export type TrialAnswer = TrialOrder | string | number | null | readonly Pair[];
