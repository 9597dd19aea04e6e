/**
 * Parts that transports over IP have in common: addresses of members and groups, a queue of packets, packets to this
 * node itself, counters, warnings.
 */
export { AddressBook, type ResolvedMember } from './address-book.js';
export { Complaints } from '../diagnostics/complaints.js';
export { HostNames, hostNames, type IpVersion, type Lookup } from './host-names.js';
export type { GetAddrInfo } from './lookup-process.js';
export { automaticGroup, BROADCAST_ADDRESS, isGroup } from './mcast-address.js';
export { ownEnd, type OwnEnd } from './own-end.js';
export { type QueueCounters, QueuedTransport } from './queued-transport.js';
export { type Family, resolveByHost, type Resolve, resolveOwn } from './resolve.js';
export { Resolver } from './resolver.js';
export { SelfDelivery } from './self-delivery.js';
export { EVERY_PEER, SendQueue } from './send-queue.js';
export { Tally } from './tally.js';
