import { loadNative } from '@coterie/sdk/native';

/** The exports of native/addon.cc. */
export interface Addon {
  /** Throws if the machine does not have libqb. */
  readonly Server: new (
    inbox: Uint8Array,
    waiting: Uint32Array,
    /** Called with the number of bytes in the inbox. They are valid during the call only. */
    onRecords: (length: number) => void,
    /** Returns 0, or an errno for the client. */
    onAccept: (service: number, slot: number, pid: number, uid: number, gid: number) => number,
    /** Called when libqb reports a problem. `where` is the same for all problems of a kind. */
    onComplaint: (where: string, text: string) => void,
  ) => NativeServer;
  /** The pid, uid and gid of the peer of a Unix socket (SO_PEERCRED); undefined for any other descriptor. */
  readonly peerOf: (descriptor: number) => readonly [number, number, number] | undefined;
  /** Returns unused memory of the process to the system, if there is much of it. */
  releaseMemory(): void;
  /** The size of the inbox in bytes. */
  readonly inboxSize: number;
  /** The maximum number of connections at a time. Each has a slot, whose number is below this. */
  readonly slots: number;
}

export interface NativeServer {
  /** Lets programs connect by this name. Returns 0 or an errno. */
  serve(name: string, service: number, sockets: boolean): number;
  /** Sends the first `length` bytes of `records`, which the caller may then overwrite. */
  send(records: Uint8Array, length: number): void;
  hold(slot: number, hold: number): void;
  /** Ends the connection if it is still open. The slot can then be used again. */
  release(slot: number): void;
  /** Stops the server. Do not call this during onAccept. */
  stop(): void;
}

/** A record in either direction is {u32 slot, u32 kind, u32 length, u32 detail} and `length` bytes, padded to 8. */
export const RECORD_HEADER = 16;
export const OPENED = 0;
export const REQUEST = 1;
/** The detail is an index of {@link endings}. */
export const CLOSED = 2;
export const CAUGHT_UP = 3;
export const RESPONSE = 4;
export const EVENT = 5;

/** The reasons why the addon has ended a connection; undefined if the client has ended it. */
export const endings: readonly (string | undefined)[] = [
  undefined,
  'invalid request size',
  'a message exceeds its receive buffer',
];

/**
 * The values for `hold`. FLOW_CONTROL makes multicasts of the client fail with CS_ERR_TRY_AGAIN. NOT_READ also stops
 * reading from it.
 */
export const GO = 0;
export const FLOW_CONTROL = 1;
export const NOT_READ = 2;

/** @throws Error if the addon does not load on this machine */
export function loadAddon(): Addon {
  return loadNative<Addon>(new URL('../', import.meta.url));
}
