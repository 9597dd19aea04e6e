import { bytes, list, padding, rest, safeU64, struct, u32 } from '@coterie/sdk';
import { KEY, KEY_AND_DATA, NAME } from './fields.js';

/*
 * What programs and the daemon say to each other. All structs have the layout that C gives them on x86-64,
 * little-endian; the bytes of keys and values follow the fixed part without a gap. Points in time are milliseconds
 * since 1970.
 */

export const SERVICE = 81;

/** The ids of the requests. The comment names the request and its answer. */
export const CheckpointsRequest = {
  /** {@link Open}, {@link Opened}: opens a table. NOT_EXIST: it is missing, and the request does not create it. */
  open: 0,
  /** {@link Table}: closes it. The end of the connection does the same. */
  close: 1,
  /** {@link Name}: frees the name. Those that have the table open keep it; it ends with the last of them. */
  unlink: 2,
  /** {@link Keep}: changes how long the table stays after the last close. BAD_OPERATION: it has no name any more. */
  keep: 3,
  /** {@link Table}, {@link Status} */
  status: 4,
  /**
   * {@link Write}, {@link Version}: creates, replaces or changes an entry. A daemon that knows `follow` answers
   * pipelined writes in their order.
   */
  write: 5,
  /** {@link Read}, {@link Entry}: reads from this node's copy. NOT_EXIST: there is no such key. */
  read: 6,
  /** {@link Expire}: changes when an entry ends. NOT_EXIST */
  expire: 7,
  /** {@link Delete}: NOT_EXIST; FAILED_OPERATION: it has another version. */
  delete: 8,
  /**
   * {@link List}, {@link Listed}: begins a list of the entries that there are now, and may watch what changes after
   * that.
   */
  list: 9,
  /** {@link ListId}, {@link Entries}: the next ones. NO_SECTIONS: that was all. */
  next: 10,
  /** {@link ListId}: ends the list, and its watching. */
  end: 11,
  /** No body: answered when this node has everything that any program had written before. */
  catchUp: 12,
  /**
   * {@link Room}: would a value of this size fit now? Ask before you upload a long one. The errors are those of
   * {@link Write}.
   */
  room: 13,
  /** No body: the event {@link Staleness} comes before the answer, and with each change from then on. */
  follow: 14,
} as const;

/** The id of the event {@link Change}. */
export const CHANGE_EVENT = 0;
/** The id of the event {@link Staleness}. */
export const STALENESS_EVENT = 1;

/** The largest safe integer, 2^53 - 1: the time of what never ends, and the version that any entry has. */
export const NEVER = Number.MAX_SAFE_INTEGER;
export const ANY_VERSION = Number.MAX_SAFE_INTEGER;

/** Bytes of the longest name of a table, of the longest key and of the longest value. */
export const MAX_NAME = 256;
export const MAX_KEY = 1024;
export const MAX_VALUE = 64 * 1024 * 1024;
/** Bytes of a value in one request, answer or event. Longer values travel in pieces. */
export const MAX_PIECE = 256 * 1024;

/** Limits that a table has from its creation on. 0: there is none. */
export const Limits = struct({
  /** Bytes of all values together, and of the longest one. */
  size: safeU64,
  valueSize: safeU64,
  keySize: u32,
  entries: u32,
  /** Means nothing to the engine, which keeps it for the programs. */
  flags: u32,
});

/**
 * `durable`: the table is, or becomes, one that survives a stop of all nodes. NOT_SUPPORTED: this node has no folder or
 * no store, or a member runs a release without durable tables. NO_SPACE, also for changes of such a table: too many
 * disks are full.
 *
 * `durableIfNew` acts as `durable` if the request creates the table and this node has a store.
 */
export const OpenFlag = { create: 1, durable: 2, durableIfNew: 4 } as const;
export const Open = struct({
  limits: Limits,
  /** Milliseconds that the table stays after the last close, or {@link NEVER}: until it is unlinked. */
  keepFor: safeU64,
  flags: u32,
  ...NAME,
});
/** `limits` and `keepFor` are those of the table, which may have been there before. */
export const Opened = struct({ limits: Limits, keepFor: safeU64, table: safeU64, created: u32 });

/** The number of a table that this connection has opened. */
export const Table = struct({ table: safeU64 });
export const Name = struct(NAME);
export const Keep = struct({ table: safeU64, keepFor: safeU64 });
/** `size`: bytes of all values. `unlinked` is 1 if the table has no name any more. */
export const Status = struct({
  limits: Limits,
  keepFor: safeU64,
  size: safeU64,
  entries: u32,
  unlinked: u32,
});

export const WriteFlag = {
  /** NOT_EXIST instead of creating the entry. */
  existing: 1,
  /** Writes `data` at `offset` and leaves the rest of the value as it is. The value becomes longer if it has to. */
  part: 2,
  /**
   * The rest of the value follows in the next requests, with the same key. Only the last one, without this flag,
   * changes the entry. In all of them `offset` is the number of bytes of the value that were sent before. Not together
   * with `part`. An empty first piece discards what was sent before.
   */
  more: 4,
  /** Leaves the time at which the entry ends as it is. */
  sameEnd: 8,
  /** The answer comes when this node has made the change. Otherwise it comes when all members have it. */
  soon: 16,
} as const;
/**
 * Errors: EXIST (`ifVersion` is 0, and there is such a key), FAILED_OPERATION (it has another version), NO_SPACE (a
 * limit of the table, or the memory for all tables), NAME_TOO_LONG (the key), TOO_BIG (the value), TRY_AGAIN (nothing
 * has changed: the cluster is not quorate or was changing; begin again with the first piece), TIMEOUT (the change can
 * still be lost).
 */
export const Write = struct({
  table: safeU64,
  /** The version that the entry must have, 0 if it must be missing, or {@link ANY_VERSION}. */
  ifVersion: safeU64,
  /** When the entry ends, or {@link NEVER}. */
  expires: safeU64,
  offset: safeU64,
  flags: u32,
  unused: padding(4),
  ...KEY_AND_DATA,
});
export const Room = struct({ table: safeU64, size: safeU64, ...KEY });
/** The version of an entry is another one after each write, and higher than all earlier ones. */
export const Version = struct({ version: safeU64 });

/** `size`: the most bytes to read, at most {@link MAX_PIECE}. */
const READ = { table: safeU64, offset: safeU64, size: u32, ...KEY };
export const Read = struct(READ);
/** A {@link Read} that may end with {@link MUST_BE_CURRENT}. */
export const GuardedRead = struct({ ...READ, guard: rest });
/** Makes a node answer TRY_AGAIN if other nodes may have changed the tables without it. */
export const MUST_BE_CURRENT = 1;
/** `flags`: {@link WriteFlag}.soon or 0, also in {@link Delete}. */
export const Expire = struct({ table: safeU64, expires: safeU64, flags: u32, ...KEY });
export const Delete = struct({ table: safeU64, ifVersion: safeU64, flags: u32, ...KEY });

/** `data` is a part of the value, which has `size` bytes. `updated`: when its last change was sent. */
export const Entry = struct({
  version: safeU64,
  expires: safeU64,
  updated: safeU64,
  size: safeU64,
  ...KEY_AND_DATA,
});
/** Each begins at a multiple of 8. A value longer than {@link MAX_PIECE} is left out, so that `data` is empty. */
export const Entries = list(Entry);

/** Without `watch`, entries that are deleted meanwhile are left out, and changed ones are as they are then. */
export const ListFlag = { watch: 1 } as const;
/** Lists the keys that start with `prefix`. */
export const List = struct({ table: safeU64, flags: u32, prefixSize: u32, prefix: bytes('prefixSize') });
export const Listed = struct({ list: u32, entries: u32 });
export const ListId = struct({ list: u32 });

/** 1: another partition may have changed the tables, and this node would not know. */
export const Staleness = struct({ stale: u32 });

export const ChangeKind = { set: 1, deleted: 2 } as const;
/** A change of a watched table. `data` is empty for a value longer than {@link MAX_PIECE}. */
export const Change = struct({
  version: safeU64,
  expires: safeU64,
  updated: safeU64,
  size: safeU64,
  list: u32,
  kind: u32,
  ...KEY_AND_DATA,
});
