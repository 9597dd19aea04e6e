import { attempt } from '../diagnostics/attempt.js';
import type { GatherReason, LinkDownReason, ShutdownReason } from '../diagnostics/reasons.js';
import type { NodeId } from '../ring.js';
import type { StallCause } from '../ports/node-events.js';
import { isObject } from '../system/is-object.js';

/** The version of the format of history lines. A reader skips records that it does not recognise. */
export const FORMAT = 1;

/** The longest text in a record: it may quote an error or a program. */
const MAX_TEXT_CHARS = 500;

/** The fields of each kind of record. A record in a file may lack a field that a later version has added. */
const kinds = {
  /**
   * Identifies the node that wrote the history. Each file begins with this record, and a reload that changes its
   * contents writes it again.
   */
  node: {
    format: 'number',
    node: 'number',
    cluster: 'text',
    /** The names of the nodes, keyed by node id. */
    names: 'texts',
    /** The settings that must be the same on all ring members. */
    settings: 'texts',
  },
  start: {},
  /**
   * This node has left the operational state. `age` is the number of milliseconds since the token last arrived, and
   * `sentTo` is the node to which this node then forwarded it.
   */
  left: { ring: 'text', members: 'numbers', why: 'text', age: 'number', sentTo: 'number', resent: 'number' },
  /**
   * This node has installed a new ring. `heard` and `sent` count the join messages received and sent since the previous
   * ring. `rounds` is the number of attempts to form the ring, and `took` is the duration in milliseconds.
   */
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
  /**
   * This node has made `rounds` attempts to form a ring, and is still trying. `heard` and `sent` count join messages,
   * as in a `ring` record.
   */
  search: { rounds: 'number', sent: 'number', heard: 'counts' },
  /**
   * The engines have synchronised. `resent` is the number of times that this node had to retransmit the token on this
   * ring.
   */
  synchronised: { took: 'number', resent: 'number' },
  quorum: { quorate: 'flag', why: 'text' },
  /** The state of a link has changed. If `peer` is 0, the record concerns this node's own end of the link. */
  link: { link: 'number', peer: 'number', down: 'flag', why: 'text' },
  /** The ring has formed, but pings to these members are still being lost. */
  pings: { peers: 'numbers' },
  /** The wall clock has jumped by `step` milliseconds. */
  clock: { step: 'number' },
  /** The process did not run during the `time` milliseconds before this record. */
  stall: { time: 'number' },
  /** The ring has waited `time` milliseconds for the disk. */
  disk: { time: 'number' },
  /** Another node has announced that it is leaving. */
  goodbye: { from: 'number' },
  /** The members form a new ring for a reason other than a network event. */
  asked: { why: 'text' },
  end: { how: 'text', why: 'text' },
  /** Marks a gap in the history. `records` is the number of records that are missing here. */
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

/**
 * The machine-readable codes that accompany the text in `why`. They are not validated, because a later version may add
 * codes.
 */
interface Codes {
  readonly left: { readonly code?: GatherReason | undefined };
  /**
   * `stall` is what the ring was waiting for when this node withdrew. `quarantined` is the node that must stay out of
   * the ring.
   */
  readonly asked: {
    readonly code?: GatherReason | undefined;
    readonly stall?: StallCause | undefined;
    readonly quarantined?: NodeId | undefined;
  };
  /**
   * `crashed` means that the other node's daemon has died, and its companion process has sent the leave message. `disk`
   * means that the other node's disk is not responding.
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

/** An event that a node has recorded in its history, without timestamps. */
export type Noted<K extends RecordKind = RecordKind> = { [E in K]: { readonly kind: E } & Fields<E> }[K];

/**
 * A history record with its timestamps. `at` is in milliseconds since the Unix epoch, and `up` is in milliseconds on
 * the machine's monotonic clock. `pings` holds the recent ping results of each peer that had problems, and is not
 * validated.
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

/**
 * Parses a line of a history file. Returns undefined if the line is damaged, or contains a record of a later version
 * that this version does not recognise.
 */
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
