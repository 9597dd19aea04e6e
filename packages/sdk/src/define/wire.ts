import type { Codec, Infer } from '../codec/codec.js';
import { list } from '../codec/list.js';
import { safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import { Session } from '../ports/sessions.js';

/*
 * The messages of every engine that `defineEngine` makes: docs/protocol.md. Values travel as lines of text. A call is the line
 * of `[name, ...arguments]`, and an event that of `[name, payload]`.
 */

/** Tools send `describe` to any engine, so it has a number that no other kind of engine uses. */
export const RequestId = {
  attach: 0,
  calls: 1,
  query: 2,
  listen: 3,
  leave: 4,
  watch: 5,
  scan: 6,
  clock: 7,
  resetClock: 8,
  describe: 0x64657363,
} as const;
export const EventId = { answers: 0, again: 1, result: 2, emitted: 3, missed: 4, watched: 5 } as const;

/** A caller sends no call that is so many numbers ahead of the first one for which it waits. */
export const WINDOW = 1024;
/** Characters from which on further lines go into another message. */
export const BATCH_CHARS = 16 * 1024;

/** Messages come in a few blocks of pooled memory. */
const buffers = new WeakMap<DataView, Buffer>();

export function bufferOf(view: DataView): Buffer {
  let buffer = buffers.get(view);
  if (buffer === undefined)
    buffers.set(view, (buffer = Buffer.from(view.buffer, view.byteOffset, view.byteLength)));
  return buffer;
}

/** The fields of `head`, and then UTF-8 to the end of the message. */
function withText<H extends object>(head: Codec<H>, blank: H): Codec<H & { readonly text: string }> {
  const size = head.size(blank);

  return {
    size: ({ text }) => size + Buffer.byteLength(text),
    encode(value, into, offset) {
      const at = head.encode(value, into, offset);
      return at + bufferOf(into).write(value.text, at);
    },
    decode(from, offset, length) {
      const decoded = head.decode(from, offset, length);
      if (!decoded.ok) return decoded;
      const value = decoded.value as H & { text: string };
      value.text = bufferOf(from).toString('utf8', offset + size, offset + length);
      return { ok: true, value };
    },
  };
}

/**
 * Between a client and its node. `first` numbers the first line of `text`. `floor`: the caller waits for no call below it.
 * - `attach`: the caller's id; `first` is 1 if the members must know it already.
 * - `again`: the calls from `first` to below `floor` have certainly changed nothing. `text` may say what they wait for.
 * - `result`: the answer to a query, or no text if it has to be asked again; `floor` is 1 if it waits for an index.
 * - `watch`: the query of the live query `first`, or no text to end it. `watched`: its next result.
 */
export const Lines = withText(struct({ first: safeU64, floor: safeU64 }), { first: 0, floor: 0 });
export type Lines = Infer<typeof Lines>;
export const NO_LINES: Lines = { first: 0, floor: 0, text: '' };

/** Before the line of a command: this character, the idempotency key or `[key, expiry]` in JSON, and a tab. Before that of a query: the other one. */
export const KEYED = '@';
export const LINEARIZABLE = '^';
/** The command that every engine with tables has. */
export const MIGRATE = 'migrate';
export const MIGRATE_LINE = `j["${MIGRATE}"]`;
/** An operator's commands, which take the number of a timer. */
export const RETRY_ACTION = '$retry';
export const DROP_ACTION = '$drop';

export function isIdempotencyKey(key: unknown): key is string {
  return typeof key === 'string' && key.length > 0 && key.length <= 255;
}

/** The functions of the messages between members. An SDK from before tables knows only steps, up to the kind `ended`. */
export const MessageId = { step: 0, hello: 1, results: 2, wall: 3 } as const;

/** The last millisecond that a `Date` can have. */
export const LATEST_TIME = 8.64e15;

/** What a node tells of its clocks in a synchronisation. */
export interface ClockSummary {
  readonly wall: number;
  /** The engine's time by this node's clock, and the time in its state. Absent: that clock is stopped. */
  readonly running?: { readonly time: number; readonly stateTime: number } | undefined;
}

export function isClockSummary(value: unknown): value is ClockSummary {
  const { wall, running } = (value ?? {}) as Partial<ClockSummary>;
  return isTime(wall) && (running === undefined || (isTime(running?.time) && isTime(running.stateTime)));
}

export function isTime(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) <= LATEST_TIME;
}

/** A member's answer to a poll of the wall clocks. The first answer begins the poll. */
export const WallReading = struct({ sequence: safeU64, wall: safeU64, representative: u32, poll: u32 });
export type WallReading = Infer<typeof WallReading>;

/** A `CodeSummary` in JSON, with a {@link ClockSummary} as its field `clock`. */
export const Hello = withText(struct({ sequence: safeU64, representative: u32 }), {
  sequence: 0,
  representative: 0,
});
/** The digests of the results of a ring's steps, from number `first` on. */
export const Results = struct({ sequence: safeU64, first: safeU64, representative: u32, digests: list(u32) });
export type Results = Infer<typeof Results>;

/** `ended` is in journals only: the executive tells all members when a session ends. */
export const StepKind = {
  tick: 0,
  calls: 1,
  attach: 2,
  leave: 3,
  settings: 4,
  snapshot: 5,
  ended: 6,
  /** As `calls`. A line is {@link VALUE} and a call that has passed its schemas, {@link UNVALIDATED} and a call, or a failure. */
  validated: 7,
  /** A `CommitRecord` that has read revision `first`. */
  commit: 8,
  claim: 9,
  import: 10,
  /** Moves the time and all deadlines by `first` milliseconds: back if `floor` is 1. Only sent if all members know it. */
  shift: 11,
  /** The sender's later steps are in the shifted time. */
  shifted: 12,
  /** `first` is 1 if the time is provisional: no majority of the clocks has confirmed it. Only sent if all members know it. */
  provisional: 13,
} as const;
export const UNVALIDATED = '?';
/** `version` of the steps of an engine with tables. */
export const TABLES_VERSION = 0;

export function hasCalls({ kind }: Step): boolean {
  return kind === StepKind.calls || kind === StepKind.validated;
}

export function shiftOf({ first, floor }: Step): number {
  return floor === 1 ? -first : first;
}

export const NO_STEP = {
  sequence: 0,
  now: 0,
  first: 0,
  floor: 0,
  representative: 0,
  kind: StepKind.tick as number,
  version: 0,
  seed: 0,
  session: { node: 0, life: 0, client: 0 },
  text: '',
};

/** The main message between members, and the record of the journal: all that the state depends on. */
export const Step = withText(
  struct({
    /** With `representative`: the ring on which the sender had quorum. */
    sequence: safeU64,
    now: safeU64,
    first: safeU64,
    floor: safeU64,
    representative: u32,
    kind: u32,
    /** The latest version of the engine that all members have. */
    version: u32,
    seed: u32,
    session: Session,
  }),
  NO_STEP,
);
export type Step = Infer<typeof Step>;

/** An answer is this character and a value, or {@link FAILURE} and a {@link Failure} in JSON. */
export const VALUE = '=';
export const FAILURE = '!';
export interface Failure {
  readonly kind: 'FAILED' | 'INVALID' | 'UNANSWERED';
  readonly message: string;
  /** Of the error that was thrown. */
  readonly name?: string;
  readonly code?: string;
  /** Its data fields, as a value. */
  readonly data?: string;
  /** True: the call has changed nothing. */
  readonly rolledBack?: boolean;
}

export function failure(what: Failure): string {
  return FAILURE + JSON.stringify({ ...what, message: what.message.slice(0, 10_000) });
}

export function lineCount(text: string): number {
  return text.split('\n', WINDOW).length;
}

/** Joins lines to texts of about {@link BATCH_CHARS} characters. A longer line has a text of its own. */
export function inBatches(lines: readonly string[], send: (text: string, from: number) => void): void {
  for (let from = 0, to = 1; from < lines.length; from = to++) {
    let text = lines[from]!;
    while (to < lines.length && text.length + lines[to]!.length < BATCH_CHARS) text += `\n${lines[to++]}`;
    send(text, from);
  }
}
