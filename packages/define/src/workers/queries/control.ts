/* The shared words through which a program in the node's process finds the last safe version, without a message. */
import type { ReadView } from '../../handlers/query-job.js';
import { MAX_UNSAFE_CHARS } from '../../handlers/unsafe-keys.js';

/**
 * Increment this when the layout of a store or of these words changes, or what a query thread exchanges with its
 * owner: a program and an engine may have different copies of the SDK.
 */
export const LAYOUT = 3;
/** Stands in place of a slot when there is no version to read. */
export const NO_SLOT = 0;

/** The program reads in its own thread, and in one each for short and long queries. */
export const Reader = { inline: 1, short: 2, long: 3 } as const;
export type Reader = (typeof Reader)[keyof typeof Reader];

/** The first word names the current slot, and each further one the slot that a reader has pinned. */
const CURRENT = 0;
const WORDS = 4;
/** Slots are numbered from 1. One more than the words can name, so one is always free. */
const SLOTS = WORDS + 1;
const Field = { serial: 0, root: 1, timeBase: 2, expires: 3, keyBytes: 4 } as const;
const FIELDS = 5;
const KEY_BYTES = 2 * MAX_UNSAFE_CHARS;
const KEYS_AT = 4 * WORDS + 8 * FIELDS * SLOTS;
/** The engine's clock may slew by 1%, and a query must not be ahead of it. */
const SLOWEST_RATE = 0.99;

export type Published = Pick<ReadView, 'root' | 'now' | 'unsafeKeys'>;

/** Milliseconds by a monotonic clock that all threads share. */
function uptimeMs(): number {
  return 1000 * process.uptime();
}

/**
 * The node fills a slot that nobody reads, and then publishes its number with one atomic store. Each reader announces
 * the slot that it reads (a hazard pointer), and the node leaves that slot and its version alone. So only the atomic
 * words are ever accessed by two threads at once, and the protocol also holds on processors with a weak memory order.
 */
export class Control {
  private readonly words: Int32Array;
  private readonly fields: Float64Array;
  private readonly keys: Buffer;
  /** Counts the publications, so that a reader decodes the keys of each only once. */
  private serial = 0;
  private decodedKeys = '';

  constructor(readonly memory = new SharedArrayBuffer(KEYS_AT + SLOTS * KEY_BYTES)) {
    this.words = new Int32Array(memory, 0, WORDS);
    this.fields = new Float64Array(memory, 4 * WORDS, FIELDS * SLOTS);
    this.keys = Buffer.from(memory, KEYS_AT);
  }

  /**
   * The node publishes a version. Returns its slot.
   * @param lease returns the milliseconds after which the program has to send its queries to the node. It is called
   * after the clock has been read, so that a pause in between shortens the lease instead of extending it.
   */
  publish({ root, now, unsafeKeys }: Published, lease: () => number): number {
    const { words, fields } = this;
    const taken = this.slotsInUse();
    let slot = 1;
    while (taken.includes(slot)) slot++;
    const at = (slot - 1) * FIELDS;
    const uptime = uptimeMs();
    fields[at + Field.serial] = ++this.serial;
    fields[at + Field.root] = root;
    fields[at + Field.timeBase] = now - SLOWEST_RATE * uptime;
    fields[at + Field.expires] = uptime + lease();
    fields[at + Field.keyBytes] = this.keys.write(unsafeKeys, (slot - 1) * KEY_BYTES, KEY_BYTES, 'utf16le');
    Atomics.store(words, CURRENT, slot);
    return slot;
  }

  withdraw(): void {
    Atomics.store(this.words, CURRENT, NO_SLOT);
  }

  /** The current slot and the pinned ones. No reader can pin another one until the node publishes it. */
  slotsInUse(): number[] {
    const slots: number[] = [];
    for (let word = 0; word < WORDS; word++) slots.push(Atomics.load(this.words, word));
    return slots;
  }

  /**
   * Pins the current version for a reader of the program, until {@link unpin}. Returns undefined if there is none, or
   * if its lease has expired.
   */
  pin(reader: Reader): Published | undefined {
    const { words } = this;
    for (;;) {
      const slot = Atomics.load(words, CURRENT);
      Atomics.store(words, reader, slot);
      if (Atomics.load(words, CURRENT) === slot) return slot === NO_SLOT ? undefined : this.read(slot);
    }
  }

  unpin(reader: Reader): void {
    Atomics.store(this.words, reader, NO_SLOT);
  }

  private read(slot: number): Published | undefined {
    const { fields } = this;
    const at = (slot - 1) * FIELDS;
    const uptime = uptimeMs();
    if (uptime >= fields[at + Field.expires]!) return undefined;
    const serial = fields[at + Field.serial]!;
    if (serial !== this.serial) {
      const from = (slot - 1) * KEY_BYTES;
      this.serial = serial;
      this.decodedKeys = this.keys.toString('utf16le', from, from + fields[at + Field.keyBytes]!);
    }
    const now = Math.floor(fields[at + Field.timeBase]! + SLOWEST_RATE * uptime);
    return { root: fields[at + Field.root]!, now, unsafeKeys: this.decodedKeys };
  }
}
