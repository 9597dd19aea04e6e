/** What programs ask of the depot. The engine and the reference model each have their own code for it. */

export interface Item {
  owner: string;
  /** Unique. */
  tag: string;
  rank: number;
  cents: number;
  note: string;
  /** The id of the operation that has changed it last. */
  stamp: string;
}

export type Change =
  | { readonly kind: 'put'; readonly key: number; readonly item: Omit<Item, 'stamp'> }
  | { readonly kind: 'fill'; readonly from: number; readonly items: readonly Omit<Item, 'stamp'>[] }
  | { readonly kind: 'remove'; readonly gte: number; readonly lt: number }
  | { readonly kind: 'transfer'; readonly from: number; readonly to: number; readonly throws: boolean }
  | { readonly kind: 'reassign'; readonly owner: string; readonly to: string }
  /** Sets a timer for `expire`. */
  | { readonly kind: 'later'; readonly key: number; readonly ms: number }
  | { readonly kind: 'expire'; readonly key: number; readonly origin: string }
  | { readonly kind: 'cancel'; readonly timer: number; readonly origin: string }
  /** Schedules an action, which fails so many times and then calls `shipped`. */
  | { readonly kind: 'order'; readonly failures: number }
  | { readonly kind: 'shipped'; readonly origin: string }
  | { readonly kind: 'tick' };

export type Operation = Change & { readonly id: string };

export type View =
  | { readonly kind: 'row'; readonly key: number }
  | { readonly kind: 'tag'; readonly tag: string }
  | { readonly kind: 'owner'; readonly owner: string }
  | { readonly kind: 'range'; readonly gte: number; readonly lt: number; readonly reverse: boolean }
  | { readonly kind: 'top' }
  | { readonly kind: 'size' };

/** Each transaction appends one to the journal, which so records the serial order. */
export interface Entry {
  readonly operation: Operation;
  readonly result: unknown;
  /** The engine's time, and the true time. */
  readonly now: number;
  readonly wall: number;
}

export interface Answer {
  /** The number of entries in the journal, and the id of the last one. */
  readonly position: number;
  readonly last: string | undefined;
  readonly result: unknown;
}

export const TOP = 5;
export const TRANSFER_CENTS = 7;
export const CRON_PERIOD_MS = 2000;

export function summary(key: number, { stamp, cents, note }: Item): string {
  return `${key} ${stamp} ${cents} ${note.length}`;
}
