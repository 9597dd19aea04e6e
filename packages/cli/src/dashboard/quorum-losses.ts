import type { NodeHistory } from '@coterie/engine-history/internal';

/** A time in which a node had no quorum. Times are milliseconds since the Unix epoch. */
export interface QuorumLoss {
  readonly at: number;
  /** Undefined while it lasts. */
  until?: number;
  /** The time of the ring's change to which it belongs. */
  change: number;
}

/** Returns the times at which a node has lost its quorum, oldest first. A daemon that starts has none to lose. */
export function quorumLosses({ records }: NodeHistory): QuorumLoss[] {
  const losses: QuorumLoss[] = [];
  // Only changes of the quorum are recorded, and the history may be read from its middle.
  let mayLose = true;
  let last: { readonly kind: 'left' | 'ring'; readonly at: number } | undefined;
  for (const record of records) {
    const { kind, at } = record;
    const loss = losses.at(-1);
    if (kind === 'start') [mayLose, last] = [false, undefined];
    else if (kind === 'left' || kind === 'ring') {
      // Leaving a ring and installing the next are one change.
      if (last?.kind === 'left' && loss?.change === last.at) loss.change = at;
      last = { kind, at };
    } else if (record.kind === 'quorum') {
      if (record.quorate && loss !== undefined) loss.until ??= at;
      if (!record.quorate && mayLose && last !== undefined) losses.push({ at, change: last.at });
      mayLose = record.quorate;
    }
  }
  return losses;
}
