import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { message, struct } from '../codec/struct.js';
import { u32 } from '../codec/scalars.js';

/*
 * The frames between a client and the daemon's stream server; docs/internals/protocol.md, "The client stream".
 * Request: {i32 id, 4 pad, i32 size, 4 pad} + body. Response and event: {i32 id, u32 kind, i32 size, 4 pad,
 * i32 error, 4 pad} + body. `size` counts the whole frame. All little-endian.
 */

/** The version of the protocol that this SDK uses to communicate with the daemon. */
export const STREAM_VERSION = 1;

export const REQUEST_HEADER = 16;
/** The size in bytes of the header of responses and events. */
export const RESPONSE_HEADER = 24;

/** The offset of the request or event id in a frame's header. */
export const ID_AT = 0;
/**
 * The offset of the frame's kind in its header. The kind is {@link RESPONSE} or {@link EVENT} in a frame from the
 * daemon, and zero in a request.
 */
export const KIND_AT = 4;
export const SIZE_AT = 8;
/** The offset of the status code (`cs_error_t`) in a frame from the daemon. In an event, the code is always OK. */
export const ERROR_AT = 16;

export const RESPONSE = 0;
export const EVENT = 1;

/** The id of the handshake frame, which is the first frame that each side sends. */
export const HELLO_ID = -1;
/** The kind of the first frame of a diagnostic tool. */
export const DIAGNOSTIC_HELLO = 1;
/** The id of a response with ACCESS whose body is the reason for which a call hook has refused the request. */
export const REFUSED_ID = -2;

/** The body of the handshake frame that the client sends. */
export const Hello = struct({
  /** The client's protocol version. See {@link STREAM_VERSION}. */
  version: u32,
  /** The number of the service that the client asks for. */
  service: u32,
});

/**
 * The body of the daemon's response to the handshake. The frame's status code is OK if the daemon accepts the client.
 * Otherwise, the code gives the reason for the refusal, and the daemon closes the connection after this frame.
 */
export const Welcome = message({
  /** The daemon's protocol version. */
  version: u32,
  /** The maximum size in bytes of a frame in either direction, including its header. */
  maxMessageSize: u32,
  nodeId: u32,
});

/** The file name of the daemon's socket in its run folder. */
export const SOCKET_NAME = 'coteried.sock';

/**
 * The run folder of the system-wide daemon. A client tries this folder if no daemon listens in the run folder of the
 * client's own user.
 */
export const SYSTEM_RUN_DIR = '/run/coterie';

/**
 * Returns the run folder of the current user's daemon. This is the first of the following that applies:
 * - $COTERIE_RUN_DIR, if that variable is set
 * - /run/coterie, if the user is root
 * - `coterie` in $XDG_RUNTIME_DIR, if that variable is set
 * - `coterie-<uid>` in the folder for temporary files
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
 * Returns the folder that contains the run folders of the current user's members, which are nodes that run inside a
 * program. This folder is a sibling of the daemon's run folder, because a service manager removes the daemon's run
 * folder when the daemon stops.
 */
export function membersRunDir(): string {
  return `${resolve(defaultRunDir())}-members`;
}
