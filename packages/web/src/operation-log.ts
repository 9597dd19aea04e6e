/* The recent operations that a link has sent or received, from which it tells another link whose clients they addressed. */

/** About 30,000 operations that each address one socket. */
const MAX_CHARS = 2 * 2 ** 20;
const CHARS_OF_ENTRY = 48;

/** The clients that an operation addresses. Without rooms, these are all clients of the namespace. */
export interface Audience {
  readonly nsp: string;
  readonly rooms: readonly string[];
}

/** The first and the last time at which missed operations addressed a room. Null stands for every namespace or room. */
export type Loss = readonly [nsp: string | null, room: string | null, first: number, last: number];

export interface Operation {
  readonly origin: string;
  readonly sequence: number;
  /** The time by the monotonic clock. */
  readonly at: number;
}

interface Entry extends Operation {
  /** How many messages this link had sent at the time. */
  readonly sent: number;
  /** Undefined if the operation may have addressed anybody. */
  readonly audience: Audience | undefined;
}

export class OperationLog {
  private readonly entries: Entry[] = [];
  private chars = 0;
  /** For each origin, one entry that stands for all its dropped entries. */
  private readonly dropped = new Map<string, Entry>();

  add({ origin, sequence, at }: Operation, sent: number, audience?: Audience): void {
    this.entries.push({ origin, sequence, at, sent, audience });
    if ((this.chars += charsOf(audience)) <= MAX_CHARS) return;
    for (const entry of this.entries.splice(0, Math.ceil(this.entries.length / 4))) {
      this.chars -= charsOf(entry.audience);
      if (entry.sequence > (this.dropped.get(entry.origin)?.sequence ?? 0))
        this.dropped.set(entry.origin, { ...entry, sent: 0, audience: undefined });
    }
  }

  /**
   * Returns what another link has missed, with times in milliseconds relative to now.
   * @param known the last sequence number that the other link had accounted for, by origin
   * @param before the message of this link from which the other link has received everything again
   */
  lossesOf(known: ReadonlyMap<string, number>, before: number): Loss[] {
    const losses = new Map<string, Loss>();
    const now = performance.now();
    for (const { origin, sequence, at, sent, audience } of [...this.dropped.values(), ...this.entries]) {
      if (sent >= before || sequence <= (known.get(origin) ?? 0)) continue;
      const [nsp, time] = [audience?.nsp ?? null, Math.ceil(at - now)];
      for (const room of audience?.rooms.length ? audience.rooms : [null]) {
        const key = JSON.stringify([nsp, room]);
        const [, , first = time, last = time] = losses.get(key) ?? [];
        losses.set(key, [nsp, room, Math.min(first, time), Math.max(last, time)]);
      }
    }
    return [...losses.values()];
  }
}

function charsOf(audience: Audience | undefined): number {
  let chars = CHARS_OF_ENTRY + (audience?.nsp.length ?? 0);
  for (const room of audience?.rooms ?? []) chars += String(room).length + 1;
  return chars;
}
