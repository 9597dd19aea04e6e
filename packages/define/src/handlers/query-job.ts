import type { SettingValues } from '../definition/spec.js';
import { failed, nameOf } from './invocation.js';
import type { KeyInterval } from './read-set.js';
import type { Arena } from '../storage/memory/arena.js';
import { errorForCaller } from './user-errors.js';
import { withoutIdentity, type QueryOutcome } from '../wire/index.js';

/** A version of the tables, as queries read it. */
export interface ReadView {
  readonly arena: Arena;
  /** The address of the snapshot's root, or 0 if the engine has no data yet. */
  readonly root: number;
  /** The engine's time. */
  readonly now: number;
  /** The keys of the later writes, which are not known to be safe yet: see `unsafe-keys.ts`. */
  readonly unsafeKeys: string;
  /** The settings of an engine without data. */
  readonly section?: SettingValues | undefined;
}

/** A view whose version stays readable until it is released. */
export interface HeldView extends ReadView {
  release(): void;
}

export interface Evaluation {
  /** Undefined if the query has to wait, or uses an injected object, which only the ring's thread has. */
  readonly outcome: QueryOutcome | undefined;
  /** Set if the query reads what a write changes that is not known to be safe yet. */
  readonly mustWait?: true;
  /** The keys that a live query has read. */
  readonly intervals?: readonly KeyInterval[];
  /** Set if the handler has not run, because a run for another user has provided the result. */
  readonly isShared?: true;
}

/**
 * A `plain` query stops at a key with an unsafe write. One that has `waited` for those writes reads on. So does a
 * `watched` one, which notes its keys, and runs again when they change. An `own` query is a plain one whose answer stays in
 * the caller's program.
 */
export type ReadMode = 'plain' | 'own' | 'waited' | 'watched';

/** A query on its way to a thread. */
export interface Job {
  readonly line: string;
  readonly limitMs: number;
  readonly mode: ReadMode;
  /** Set for a live query, and called when its snapshot has been chosen. */
  readonly began?: (() => void) | undefined;
  done(evaluation: Evaluation): void;
}

/** Runs queries one after another, in the order in which they come. */
export interface Lane {
  run(jobs: readonly Job[]): void;
}

/** What queries send to their node's log and counters. */
export type Report =
  | { readonly kind: 'ran'; readonly tallies: ReadonlyMap<string, readonly { value: number }[]> }
  | { readonly kind: 'threw'; readonly where: string; readonly error: unknown; readonly answered: boolean }
  | { readonly kind: 'log'; readonly level: 'error' | 'warn' | 'info'; readonly message: string };

/** How long consecutive jobs share one snapshot, and one message for their answers. */
export const SLICE_MS = 4;

export const UNAVAILABLE: Evaluation = { outcome: { kind: 'unavailable' } };

export const MUST_WAIT: Evaluation = { outcome: undefined, mustWait: true };

export function answered(answer: string): Evaluation {
  return { outcome: { kind: 'answered', answer } };
}

/** Reports the error of a query, and returns its answer. */
export function failedQuery(line: string, error: unknown, report: (report: Report) => void): Evaluation {
  report({ kind: 'threw', where: `query ${queryName(line)}`, error, answered: true });
  return answered(failed(errorForCaller(line, error), true));
}

const PLAIN_NAME = /^j\["([\w$]*)"/;

/** Like `nameOf`, but usually without parsing the arguments. */
export function queryName(line: string): string {
  return PLAIN_NAME.exec(withoutIdentity(line))?.[1] ?? nameOf(line);
}

/** Returned in place of a result if the query has not succeeded in this thread. */
export const NO_VALUE = Symbol('no value');
