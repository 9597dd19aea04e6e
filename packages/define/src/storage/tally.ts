import { Prefix } from './keyspace.js';

export type Bookkeeping = 'keys' | 'failures' | 'callers';
export type Account = Bookkeeping | 'data';

export function accountOf(key: string): Account {
  switch (key[0]) {
    case Prefix.idempotency:
    case Prefix.idempotencyExpiry:
      return 'keys';
    case Prefix.failure:
      return 'failures';
    case Prefix.caller:
    case Prefix.answer:
      return 'callers';
    default:
      return 'data';
  }
}

export function lineBytes(key: string, value: string): number {
  return Buffer.byteLength(key) + Buffer.byteLength(value) + 2;
}

/** The sizes that a store derives from its contents. They are not part of the stored format. */
export class Tally {
  readonly bytes: Record<Bookkeeping, number> = { keys: 0, failures: 0, callers: 0 };

  /** Counts the sorted lines of a page, which begin at `from`. */
  addLines(text: string, from: number): void {
    const last = text.lastIndexOf('\n', text.length - 2) + 1;
    while (from < text.length) {
      const to = text[from] === text[last] ? text.length : text.indexOf('\n', from) + 1;
      const account = accountOf(text[from]!);
      if (account !== 'data') this.bytes[account] += Buffer.byteLength(text.slice(from, to));
      from = to;
    }
  }
}
