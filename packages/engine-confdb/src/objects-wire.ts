import { bytes, empty, i32, message, rest, safeU64, slot, u32, u64, u8 } from '@coterie/sdk';
import { KeyName } from './wire.js';

/** Requests of service 70. Each response has the id of its request. The types are those of icmap. */
export const ObjectsRequest = {
  create: 0,
  destroy: 1,
  search: 2,
  next: 3,
  endSearch: 4,
  describe: 5,
  set: 6,
  get: 7,
  delete: 8,
  adjust: 9,
  keyAt: 10,
  track: 11,
  endTracking: 12,
  reload: 13,
  /** Makes this client get numbers of corosync.conf as text, as in corosync 1.4. */
  readText: 14,
} as const;

export const ObjectsEvent = { key: 0, created: 1, destroyed: 2, reload: 3 } as const;

/** The kind of a change, and the phase of a reload (confdb_change_type_t, confdb_reload_type_t). */
export const KeyChange = { add: 0, modify: 1, delete: 2 } as const;
export const ReloadPhase = { start: 0, end: 1, failed: 2 } as const;

/** The handle of the root: OBJECT_PARENT_HANDLE of corosync 1.4. */
export const ROOT = 0xffffffff00000000n;

export const ObjectHandle = message({ object: u64 });
/** The name of a key or of a child of an object. An empty name in a search finds all children. */
export const NameIn = message({ object: u64, name: KeyName });
/** A read that may end with the byte `MUST_BE_CURRENT`. */
export const GuardedName = message({ object: u64, name: KeyName, guard: rest });
export const Search = message({ search: safeU64 });
export const Found = message({ object: u64, name: KeyName });
export const Described = message({ parent: u64, name: KeyName });
/** With `replace` 1 the key must exist and keeps its type. With 0 the key is created or set. */
export const SetIn = message({
  object: u64,
  name: KeyName,
  type: slot(u8),
  replace: slot(u8),
  length: safeU64,
  value: bytes('length'),
});
export const Stored = message({ type: slot(u8), length: safeU64, value: bytes('length') });
export const AdjustIn = message({ object: u64, name: KeyName, step: i32 });
export const Adjusted = message({ value: slot(u32) });
/** The position among the keys of an object, from 0. */
export const KeyAt = message({ object: u64, position: safeU64, guard: rest });
export const KeyFound = message({ name: KeyName, type: slot(u8), length: safeU64, value: bytes('length') });
/** A further bit of `recursive`: the tracker wants exactly the events of corosync 1.4. */
export const TRACK_AS_1_4 = 0x80;
export const TrackObject = message({ object: u64, recursive: slot(u8) });
/** The body of requests and responses without fields. */
export const Nothing = empty;
/** The reason why a reload was refused, as text. */
export const ReloadAnswer = rest;

export const KeyEvent = message({
  change: u8,
  type: u8,
  parent: u64,
  object: u64,
  objectName: KeyName,
  keyName: KeyName,
  length: safeU64,
  value: bytes('length'),
});
export const CreatedEvent = message({ parent: u64, object: u64, name: KeyName });
export const DestroyedEvent = message({ parent: u64, name: KeyName });
export const ReloadEvent = message({ phase: slot(u8) });
