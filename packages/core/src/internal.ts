/** For tests in other packages, for the build, and for `coterie doctor`. These exports are not public. */
export { coreSchemas, textOf } from '@coterie/config';
export { loadForRehearsal, rehearse } from './adapters/rehearsal.js';
export { MAX_FRAME } from './ipc/stream-connection.js';
export { StreamServer } from './ipc/stream-server.js';
export { decodeSync, encodeBarrier, encodeServices } from './sync/messages.js';
export { keyFingerprint } from './adapters/key-fingerprint.js';
export { stateFolderObstacle } from './adapters/places.js';
