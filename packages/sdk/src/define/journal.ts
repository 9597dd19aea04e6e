import type { Codec } from '../codec/codec.js';
import { Step } from './wire.js';

/** The first byte of an entry. `unusable` has the reason why there is no snapshot. */
export const EntryKind = { snapshot: 0, steps: 1, unusable: 2 } as const;

/** Bytes of steps after which a snapshot replaces them: so many, or twice as many as the last snapshot had. */
const LEAST_BYTES = 256 * 1024;
/** So many entries of one level become one of the next, which keeps their number logarithmic. */
const FAN_IN = 16;

/** Owns its bytes: an entry outlives the message that it came in. */
export const Entry: Codec<Buffer> = {
  size: (entry) => entry.length,
  encode(entry, into, offset) {
    new Uint8Array(into.buffer, into.byteOffset + offset).set(entry);
    return offset + entry.length;
  },
  decode: (from, offset, length) => ({
    ok: true,
    value: Buffer.from(new Uint8Array(from.buffer, from.byteOffset + offset, length)),
  }),
};

export function textEntry(kind: number, text: string): Buffer {
  return Buffer.from(String.fromCharCode(kind) + text);
}

/** A step, with the number of its commands that have failed: a replay with other code shows by another number. */
type Written = readonly [step: Step, failures: number];
/** Bytes before each step: its size, and that number. */
const PREFIX = 8;

export function* stepsOf(entry: Buffer): Generator<Written, void> {
  const view = new DataView(entry.buffer, entry.byteOffset, entry.length);
  for (let at = 1; at < entry.length; at += PREFIX + view.getUint32(at, true)) {
    const step = Step.decode(view, at + PREFIX, view.getUint32(at, true));
    if (!step.ok) throw new TypeError(`the journal cannot be read: ${step.reason}`);
    yield [step.value, view.getUint32(at + 4, true)];
  }
}

interface Part {
  readonly key: string;
  readonly level: number;
  readonly entry: Buffer;
}

/**
 * What a durable engine stores: a snapshot, and a write-ahead log of the steps since. A commit adds only its own steps, and the
 * cost of a snapshot is spread over as many bytes of steps as it has itself, so a call costs the same with a state of any size.
 */
export class Journal {
  /** The snapshot, and then the steps. Empty: there has been no commit, or nobody has asked for one in a long time. */
  private parts: Part[] = [];
  private unwritten: Written[] = [];
  private bytes = 0;
  private limit = LEAST_BYTES;
  private keys = 0;

  /** @param snapshot returns undefined if there can be none */
  constructor(private readonly snapshot: () => Buffer | undefined) {}

  /** True: a restart would have to replay steps. */
  get hasSteps(): boolean {
    return this.bytes > 0;
  }

  add(step: Step, failures: number): void {
    if (this.parts.length === 0) return;
    this.unwritten.push([step, failures]);
    this.bytes += PREFIX + Step.size(step);
    if (this.bytes > this.limit) this.compact();
  }

  /** The state was replaced. */
  clear(): void {
    this.parts = [];
    this.unwritten = [];
    this.bytes = 0;
  }

  /** Without a snapshot the steps stay, so that nothing is lost. */
  compact(): void {
    const entry = this.snapshot();
    if (entry === undefined) return void (this.limit = 2 * Math.max(this.limit, this.bytes));
    this.clear();
    this.parts.push({ key: '', level: Infinity, entry });
    this.limit = Math.max(LEAST_BYTES, 2 * entry.length);
  }

  /** The entries of the store. @throws TypeError if the state has no snapshot */
  keyed(): (readonly [string, Buffer])[] {
    if (this.parts.length === 0) this.compact();
    if (this.parts.length === 0) throw new TypeError('its state cannot be stored');
    if (this.unwritten.length > 0) this.append();
    return this.parts.map(({ key, entry }) => [key, entry]);
  }

  private append(): void {
    const { parts } = this;
    const steps = this.unwritten.splice(0);
    let entry = Buffer.alloc(
      steps.reduce((size, [step]) => size + PREFIX + Step.size(step), 1),
      EntryKind.steps,
    );
    const view = new DataView(entry.buffer, entry.byteOffset, entry.length);
    let at = 1;
    for (const [step, failures] of steps) {
      const end = Step.encode(step, view, at + PREFIX);
      view.setUint32(at, end - at - PREFIX, true);
      view.setUint32(at + 4, failures, true);
      at = end;
    }
    let level = 0;
    for (; parts.at(1 - FAN_IN)?.level === level; level++) {
      const [first, ...others] = [...parts.splice(1 - FAN_IN).map((part) => part.entry), entry];
      entry = Buffer.concat([first, ...others.map((other) => other.subarray(1))]);
    }
    parts.push({ key: (this.keys++).toString(36).padStart(11, '0'), level, entry });
  }
}
