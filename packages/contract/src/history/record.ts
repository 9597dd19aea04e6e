import { attempt } from '../diagnostics/attempt.js';
import type { GatherReason, LinkDownReason, ShutdownReason } from '../diagnostics/reasons.js';
import type { NodeId } from '../ring.js';
import type { StallCause } from '../ports/node-events.js';

/** The format version of the lines. A reader skips records that it does not know. */
export const FORMAT = 1;

/** The longest text in a record: it may quote an error or a program. */
const MAX_TEXT_CHARS = 500;

/** What each kind of record has. A record in a file may lack a field that a later version has added. */
const kinds = {
  /** Whose history this is. Each file begins with it, and a reload repeats it. */
  node: {
    format: 'number',
    node: 'number',
    cluster: 'text',
    /** By node id. */
    names: 'texts',
    /** The settings on which the members have to agree. */
    settings: 'texts',
  },
  start: {},
  /** This node has left the operational state. `age` and `sentTo`: when the token came last, and who got it then. */
  left: { ring: 'text', members: 'numbers', why: 'text', age: 'number', sentTo: 'number', resent: 'number' },
  /** `heard` and `sent` count the joins since the ring before, `rounds` the attempts. `took` is in milliseconds. */
  ring: {
    ring: 'text',
    members: 'numbers',
    left: 'numbers',
    joined: 'numbers',
    rounds: 'number',
    took: 'number',
    sent: 'number',
    heard: 'counts',
  },
  /** This node has tried so often to form a ring, and still tries. The joins count as in `ring`. */
  search: { rounds: 'number', sent: 'number', heard: 'counts' },
  /** `resent`: how often this node had to send a token of this ring again. */
  synchronised: { took: 'number', resent: 'number' },
  quorum: { quorate: 'flag', why: 'text' },
  /** `peer` 0: this node's own end of the link. */
  link: { link: 'number', peer: 'number', down: 'flag', why: 'text' },
  /** The ring stands, but pings to these members are still lost. */
  pings: { peers: 'numbers' },
  /** The wall clock has stepped by this many milliseconds. */
  clock: { step: 'number' },
  /** The process did not run for this many milliseconds, which end now. */
  stall: { time: 'number' },
  /** The ring has waited this many milliseconds for the disk. */
  disk: { time: 'number' },
  /** Another node has said that it leaves. */
  goodbye: { from: 'number' },
  /** Something other than the network has made the members form a new ring. */
  asked: { why: 'text' },
  end: { how: 'text', why: 'text' },
  /** This many records are missing here. */
  gap: { records: 'number', why: 'text' },
} as const;

interface Types {
  readonly number: number;
  readonly text: string;
  readonly flag: boolean;
  readonly numbers: readonly NodeId[];
  readonly counts: Readonly<Record<string, number>>;
  readonly texts: Readonly<Record<string, string>>;
}

/** The codes beside the text in `why`. They are not checked, because a later version may have more. */
interface Codes {
  readonly left: { readonly code?: GatherReason | undefined };
  /** `stall`: what the ring waited for when this node withdrew. `quarantined`: the node that has to stay out. */
  readonly asked: {
    readonly code?: GatherReason | undefined;
    readonly stall?: StallCause | undefined;
    readonly quarantined?: NodeId | undefined;
  };
  /**
   * `crashed`: the daemon of that node has died, and its companion has sent the leave message. `disk`: its disk hangs.
   */
  readonly goodbye: { readonly crashed?: boolean | undefined; readonly disk?: boolean | undefined };
  readonly link: { readonly code?: LinkDownReason | undefined };
  readonly end: { readonly code?: ShutdownReason | undefined };
}

export type RecordKind = keyof typeof kinds;

type Fields<K extends RecordKind> = {
  readonly [F in keyof (typeof kinds)[K]]: (typeof kinds)[K][F] extends keyof Types
    ? Types[(typeof kinds)[K][F]]
    : never;
} & (K extends keyof Codes ? Codes[K] : unknown);

/** Something that a node has recorded in its history. */
export type Noted<K extends RecordKind = RecordKind> = { [E in K]: { readonly kind: E } & Fields<E> }[K];

/**
 * A record with its timestamps. `at` is in milliseconds since the Unix epoch, and `up` in milliseconds on the machine's
 * monotonic clock. `pings` has the recent ping results of each peer that had problems; it is not validated.
 */
export type HistoryRecord<K extends RecordKind = RecordKind> = {
  readonly at: number;
  readonly up: number;
  readonly pings?: unknown;
} & Noted<K>;

/** Formats a record as a line of the file, without the line break. */
export function recordLine(record: HistoryRecord): string {
  return JSON.stringify(record, (_, part: unknown) =>
    typeof part === 'string' ? part.slice(0, MAX_TEXT_CHARS) : part,
  );
}

/** Parses a line. Returns undefined if it is damaged, or from a later version. */
export function parseRecord(line: string): HistoryRecord | undefined {
  const record = attempt((): unknown => JSON.parse(line));
  if (!isObject(record) || !is.number(record['at']) || !is.number(record['up'])) return undefined;
  const { kind } = record;
  if (typeof kind !== 'string' || !Object.hasOwn(kinds, kind)) return undefined;
  const fields = Object.entries(kinds[kind as RecordKind]) as [string, keyof Types][];
  return fields.every(([name, type]) => is[type](record[name])) ? (record as HistoryRecord) : undefined;
}

const is: Readonly<Record<keyof Types, (part: unknown) => boolean>> = {
  number: (part) => Number.isFinite(part) && Math.abs(part as number) <= MAX_DATE_MS,
  text: (part) => typeof part === 'string',
  flag: (part) => typeof part === 'boolean',
  numbers: (part) => Array.isArray(part) && part.every(is.number),
  counts: (part) => isObject(part) && Object.values(part).every(is.number),
  texts: (part) => isObject(part) && Object.values(part).every(is.text),
};

/** The last time that a Date can have. */
const MAX_DATE_MS = 8.64e15;

function isObject(part: unknown): part is Record<string, unknown> {
  return typeof part === 'object' && part !== null && !Array.isArray(part);
}
