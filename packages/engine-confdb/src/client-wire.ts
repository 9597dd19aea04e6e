import { bytes, i32, message, rest, safeU64, slot, u64, u8 } from '@coterie/sdk';
import { KeyName } from './wire.js';

/** The prefix of the keys that all ring members share. */
export const CLUSTER = 'cluster.';

/** Requests of service 0 (ipc_cmap.h). corosync does not have `exchange`. */
export const MapRequest = {
  set: 0,
  delete: 1,
  get: 2,
  adjust: 3,
  iterate: 4,
  next: 5,
  endIteration: 6,
  track: 7,
  endTracking: 8,
  selectMap: 9,
  exchange: 10,
} as const;

/** Most responses have the id of their request. These are the exceptions, and the id of the event. */
export const SELECT_MAP_RESPONSE = 10;
export const EXCHANGE_RESPONSE = 11;
export const CHANGE_EVENT = 9;

/** The kinds of changes that a tracker asks for, which are also those of events. `prefix` is only for requests. */
export const TrackFlag = { delete: 1, modify: 2, add: 4, prefix: 8 } as const;

/** The maps that a client can select. corosync does not provide the `cluster` map. */
export const MapNumber = { icmap: 0, stats: 1, cluster: 2 } as const;

export const Key = message({ key: KeyName });
export const Set = message({ key: KeyName, length: safeU64, type: slot(u8), value: bytes('length') });
/** `length` is the size in bytes of the client's buffer. With 0 the client gets only type and length. */
export const Get = message({ key: KeyName, length: safeU64 });
/** A {@link Get} that may end with {@link MUST_BE_CURRENT}. corosync ignores that byte, and its libraries omit it. */
export const GuardedGet = message({ key: KeyName, length: safeU64, guard: rest });
/** Makes a node answer TRY_AGAIN if other nodes may have changed the cluster map without it. */
export const MUST_BE_CURRENT = 1;
export const Value = message({ length: safeU64, type: slot(u8), value: rest });
export const Adjust = message({ key: KeyName, step: i32 });
/** Type 0 stands for a missing key. */
export const Exchange = message({
  key: KeyName,
  expectedType: slot(u8),
  expectedLength: safeU64,
  type: slot(u8),
  length: safeU64,
  expected: bytes('expectedLength'),
  value: bytes('length'),
});
export const Handle = message({ handle: safeU64 });
export const Item = message({ key: KeyName, length: safeU64, type: slot(u8) });
/** `handle` is chosen by the client, and each event returns it. */
export const Track = message({ key: KeyName, flags: i32, handle: u64 });
export const ClientHandle = message({ handle: u64 });
export const SelectMap = message({ map: i32 });

export const Change = message({
  handle: u64,
  key: KeyName,
  event: slot(i32),
  newType: slot(u8),
  oldType: slot(u8),
  newLength: safeU64,
  oldLength: safeU64,
  newValue: bytes('newLength'),
  oldValue: bytes('oldLength'),
});
