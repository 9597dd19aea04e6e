export { encodeValue, invalidValue } from '../codec/check.js';
export { makeFolderSync } from '../system/make-folder.js';
export { defaultStateDir } from '../system/state-dir.js';
export { bytesFrom } from './arguments.js';
export { checkDaemonOptions, type DaemonOptions } from './daemon-options.js';
export { Channel, type ChannelOptions, type Exchange } from './channel.js';
export { type ConnectOptions, type ServiceOptions, connect } from './connect.js';
export { type CallOptions, type Connection, type EventOptions } from './connection.js';
export { Connections } from './connections.js';
export { copyError } from './copy-error.js';
export { mayHaveTakenEffect, withEffect } from './effect.js';
export { EventQueue, type EventQueueOwner } from './event-queue.js';
export { FrameReader } from './frame-reader.js';
export {
  defaultRunDir,
  ERROR_AT,
  EVENT,
  Hello,
  HELLO_ID,
  ID_AT,
  KIND_AT,
  membersRunDir,
  REQUEST_HEADER,
  RESPONSE,
  RESPONSE_HEADER,
  SIZE_AT,
  SOCKET_NAME,
  STREAM_VERSION,
  SYSTEM_RUN_DIR,
  Welcome,
} from './frames.js';
export { leavable } from './leavable.js';
export { LocalLink, type Soon, soonOn } from './local-link.js';
export { SystemProcesses, type SystemProcessesOptions } from './processes/system-processes.js';
export { ReconnectPolicy } from './reconnect-policy.js';
export { type RequestNames } from './request-name.js';
export { isBusy, isLost, RECONNECT_DELAY_MS, retry, type RetryOptions } from './retry.js';
export { ServiceError, isAnswer, unless } from './service-error.js';
export { unlessAborted } from '../portable/abort.js';
export type { StreamSocket } from './stream-socket.js';
export { useReservedConnections } from './handshake.js';
