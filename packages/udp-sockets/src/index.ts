/** Sockets that move datagrams in batches, for the transports over UDP. */
export { Admission } from './admission.js';
export * from './counters.js';
export { DgramSocket } from './dgram-socket.js';
export { Inbox } from './inbox.js';
export * from './local-address.js';
export { type Machine, thisMachine } from './machine.js';
export { NativeSocket } from './native-socket.js';
export { chooseSockets, explainOpenError } from './open-socket.js';
export * from './socket.js';
export { sourcesOf } from './sources.js';
export { UnlistedSenders, warnOfSmallBuffers } from './warnings.js';
