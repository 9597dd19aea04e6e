import { bytes, f64, list, rest, safeU64, struct, u16, u32, type Infer } from '@coterie/sdk';

export const SERVICE = 74;

/** What programs ask for. */
export const HistoryRequest = { nodes: 0, lines: 1 } as const;

/** The messages between members. */
export const HistoryMessage = { roll: 0, present: 1, question: 2, answer: 3, problems: 4 } as const;

/** The kinds of lines that a node keeps. */
export const Kind = { history: 0, log: 1 } as const;
/** A further kind of a query: one page with a line `NAME PACKAGE` for each plugin. */
export const PLUGINS_KIND = 2;
export const Direction = { before: 0, from: 1 } as const;

/** The position behind all lines. */
export const NEWEST = Number.MAX_SAFE_INTEGER;

/** `kind` is a value of {@link Kind}, `direction` one of {@link Direction}. */
export const LinesQuery = struct({ node: u32, kind: u32, direction: u32, position: safeU64 });
export type LinesQuery = Infer<typeof LinesQuery>;

/** `time` is the wall clock of the node. `text` has the head, and then the lines, each behind a line end. */
export const Lines = struct({ time: f64, begin: safeU64, end: safeU64, text: rest });
export type Lines = Infer<typeof Lines>;

/** `state` is a value of {@link State}. */
export const Nodes = list(struct({ node: u32, state: u32 }));
export const State = { answers: 0, silent: 1, absent: 2 } as const;

/**
 * All of the sender's keys that tell of a problem, followed by the versions of its plugins. The keys lack `runtime.` in
 * front. A receiver skips the keys that it does not know.
 */
export const Problems = list(
  struct({ keySize: u16, textSize: u16, key: bytes('keySize'), text: bytes('textSize') }),
);
export type Problems = Infer<typeof Problems>;

/** The sender's number of a question, which is also in the answers. */
export const Roll = struct({ number: u32 });
export const Present = struct({ asker: u32, number: u32 });
export const Question = struct({ number: u32, query: LinesQuery });
/** `error` is a {@link CsError}. */
export const Answer = struct({ asker: u32, number: u32, error: u32, lines: Lines });
