import { Clock, inject, Logger, Timers, TransportContext } from '@coterie/sdk';
import { type Machine, thisMachine } from '@coterie/udp-sockets';
import { IpTransport, type Site, type Sockets } from './ip-transport.js';

/** Opens one socket for all packets. Receivers do not need to know the port from which a packet was sent. */
async function openUnicast({ address, port, open, inbox }: Site): Promise<Sockets> {
  const bind = { address, port };
  const socket = await open({ bind, share: false, broadcast: false, multicast: undefined, inbox: inbox() });
  return { sender: socket, receivers: [socket], group: undefined, drained: undefined };
}

/** Transport `udpu` on any machine, real or simulated. */
export class UnicastTransport extends IpTransport {
  constructor(context: TransportContext, log: Logger, timers: Timers, clock: Clock, machine: Machine) {
    super(context, log, timers, clock, openUnicast, machine);
  }
}

/** `totem.transport: udpu`. Each member of the nodelist gets its own copy of a packet for all. */
export class UdpuTransport extends UnicastTransport {
  constructor(
    @inject(TransportContext) context: TransportContext,
    @inject(Logger) log: Logger,
    @inject(Timers) timers: Timers,
    @inject(Clock) clock: Clock,
  ) {
    super(context, log, timers, clock, thisMachine(log));
  }
}
