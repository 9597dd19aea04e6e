export { FakeClient, type Frame } from './fake-client.js';
export { FakeOutbox } from './fake-outbox.js';
export { freeTcpPort, freeUdpPort, freeUdpPorts } from './free-port.js';
export { isAlive } from './is-alive.js';
export * from './needs.js';
export { type Served, StreamServer } from './stream-server.js';
export { until } from './until.js';
export { ManualTime } from './manual-time.js';
export { RecordedLog, type LoggedLine } from './recorded-log.js';
