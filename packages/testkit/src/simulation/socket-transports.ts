import { Knet } from '@coterie/transport-knet';
import { UnicastTransport } from '@coterie/transport-udp';
import { SimulatedSealer } from './sealer.js';
import type { SocketTransport } from './socket-transport.js';

/** `totem.transport: udpu`, over simulated sockets. */
const udpu: SocketTransport = {
  name: 'udpu',
  make: (machine, { context, log, timers, clock }) =>
    new UnicastTransport(context, log, timers, clock, machine),
};

/** `totem.transport: knet`, over simulated sockets and with a simulated cipher. */
const knet: SocketTransport = {
  name: 'knet',
  totem: { crypto_cipher: 'aes256', crypto_hash: 'sha256', key: 'simulated '.repeat(13) },
  make: ({ open: openSocket, soon }, { context, log, timers, clock }) =>
    new Knet(context, log, timers, clock, {
      openSocket,
      soon,
      openSealer: (_, key) => new SimulatedSealer(key),
    }),
};

/** The built-in transports that use sockets and can run in the simulation, keyed by name. */
export const socketTransports = { udpu, knet } as const;
export type SocketTransportName = keyof typeof socketTransports;
