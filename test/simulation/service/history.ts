import type { Answer, Operation, View } from './operations.js';

/** What the programs have seen. Times are true wall-clock times. */
export interface History {
  readonly calls: Call[];
  readonly reads: Read[];
  readonly watches: Watch[];
  /** By listener. */
  readonly events: Answer[][];
  readonly attempts: Attempt[];
}

export interface Call {
  readonly operation: Operation;
  /** True: it has an idempotency key, and may be repeated. */
  readonly keyed: boolean;
  /** So many entries were acknowledged when the operation was called first. */
  readonly floor: number;
  answer?: Answer;
  failure?: { readonly message: string; readonly mayHaveTakenEffect: boolean; readonly at: number };
}

export interface Read {
  readonly view: View;
  /** It must see so many entries: those that its client has seen, or a client on its ring, or if it is linearizable, any client. */
  readonly floor: number;
  readonly answer: Answer;
}

export interface Watch {
  readonly view: View;
  readonly results: unknown[];
}

/** One run of the action of an order. */
export interface Attempt {
  readonly origin: string;
  readonly id: string;
}

/** README.md explains each. */
export type Rule =
  | 'lost'
  | 'twice'
  | 'order'
  | 'rows'
  | 'read'
  | 'watch'
  | 'event'
  | 'timer'
  | 'action'
  | 'cron'
  | 'key'
  | 'clock'
  | 'migration'
  | 'progress'
  | 'failure';

export class Violation extends Error {
  constructor(
    readonly rule: Rule,
    message: string,
  ) {
    super(message);
  }
}

/** @throws Violation */
export function demand(holds: boolean, rule: Rule, describe: () => string): asserts holds {
  if (!holds) throw new Violation(rule, describe());
}

export function shown(value: unknown): string {
  return (JSON.stringify(value) ?? 'undefined').slice(0, 300);
}
