import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { message, struct } from '../codec/struct.js';
import { u32 } from '../codec/scalars.js';

/*
 * The frames between a client and the daemon's stream server; docs/internals/protocol.md, "The client stream".
 * Request: {i32 id, 4 pad, i32 size, 4 pad} + body. Response and event: {i32 id, u32 kind, i32 size, 4 pad,
 * i32 error, 4 pad} + body. `size` counts the whole frame. All little-endian.
 */

/** The version of the client stream that this SDK uses. */
export const STREAM_VERSION = 1;

export const REQUEST_HEADER = 16;
/** The size in bytes of the header of responses and events. */
export const RESPONSE_HEADER = 24;

/** Offsets within the header of a frame. */
export const ID_AT = 0;
/** The offset of the kind: {@link RESPONSE} or {@link EVENT} in frames from the daemon, zero in requests. */
export const KIND_AT = 4;
export const SIZE_AT = 8;
/** The offset of the cs_error_t in frames from the daemon. It is OK in events. */
export const ERROR_AT = 16;

export const RESPONSE = 0;
export const EVENT = 1;

/** The id of the first frame in each direction. */
export const HELLO_ID = -1;
/** The kind of the first frame of a diagnostic tool. Earlier releases ignore it. */
export const DIAGNOSTIC_HELLO = 1;
/** The id of a response with ACCESS whose body is the reason for which a call hook has refused the request. */
export const REFUSED_ID = -2;

/** The body of the client's first frame. */
export const Hello = struct({
  /** {@link STREAM_VERSION} */
  version: u32,
  /** The number of the service that the client asks for. */
  service: u32,
});

/** The body of the daemon's answer. Its error is OK, or the reason why the daemon closes the connection after it. */
export const Welcome = message({
  /** The daemon's version of the client stream. */
  version: u32,
  /** The maximum size in bytes of a frame in either direction, including its header. */
  maxMessageSize: u32,
  nodeId: u32,
});

/** The daemon's socket in its run folder. */
export const SOCKET_NAME = 'coteried.sock';

/** The run folder of the system's daemon. Clients of all users try it if their own has no daemon. */
export const SYSTEM_RUN_DIR = '/run/coterie';

/**
 * The run folder of this user's daemon: $COTERIE_RUN_DIR if it is set; /run/coterie for root; `coterie` in
 * $XDG_RUNTIME_DIR if that is set; otherwise `coterie-<uid>` in the folder for temporary files.
 */
export function defaultRunDir(): string {
  const { COTERIE_RUN_DIR, XDG_RUNTIME_DIR } = process.env;
  if (COTERIE_RUN_DIR) return COTERIE_RUN_DIR;
  const uid = process.getuid?.() ?? -1;
  if (uid === 0) return SYSTEM_RUN_DIR;
  if (XDG_RUNTIME_DIR) return join(XDG_RUNTIME_DIR, 'coterie');
  return join(tmpdir(), `coterie-${uid}`);
}

/**
 * The folder that contains the run folders of this user's members (programs without a daemon). It is beside the
 * daemon's run folder, because a service manager removes that one when the daemon stops.
 */
export function membersRunDir(): string {
  return `${resolve(defaultRunDir())}-members`;
}
