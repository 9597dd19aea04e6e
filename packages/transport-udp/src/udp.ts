import { isIP } from 'node:net';
import { Clock, CoterieError, inject, Logger, Timers, TransportContext } from '@coterie/sdk';
import { automaticGroup, BROADCAST_ADDRESS, isGroup } from '@coterie/sdk/transport';
import { type Endpoint, type Machine, thisMachine, type UdpSocket } from '@coterie/udp-sockets';
import { IpTransport, type OwnOptions, type Site, type Sockets } from './ip-transport.js';

/** The address for packets to all members. */
function groupOf({ totem, family }: Site): string {
  const { broadcast, mcastaddr } = totem.interface;
  if (broadcast) {
    if (family === 4) return BROADCAST_ADDRESS;
    throw new CoterieError('COTERIE_E_UDP_MCASTADDR', 'broadcast: yes needs a ring over IPv4');
  }
  if (mcastaddr === undefined) {
    if (totem.clusterName !== '') return automaticGroup(totem.clusterName, family);
    throw new CoterieError('COTERIE_E_UDP_MCASTADDR', 'Neither mcastaddr nor cluster_name is configured');
  }
  if (isIP(mcastaddr) === family && isGroup(mcastaddr, family)) return mcastaddr;
  throw new CoterieError(
    'COTERIE_E_UDP_MCASTADDR',
    `mcastaddr ${mcastaddr} is not an IPv${family} multicast address`,
  );
}

/**
 * Opens three sockets, like totemudp: one to send, on the port below the ring's, one for messages to the group, and one
 * for tokens. So tokens never wait behind messages.
 */
async function openMulticast(site: Site): Promise<Sockets> {
  const { address, port, totem, family, machine } = site;
  const { broadcast, mcastport, ttl } = totem.interface;
  const group: Endpoint = { address: groupOf(site), port: mcastport };
  const own: Endpoint = { address, port: port - 1 };
  const device = family === 4 ? address : `::%${machine.interfaceOf(address) ?? ''}`;
  const opened: UdpSocket[] = [];
  const open = async (options: Omit<OwnOptions, 'broadcast'>) => {
    try {
      const socket = await site.open({ ...options, broadcast });
      opened.push(socket);
      return socket;
    } catch (error) {
      for (const socket of opened) socket.close();
      throw error;
    }
  };
  const sender = await open({
    bind: own,
    share: false,
    multicast: { interface: device, ttl, group: undefined },
    inbox: undefined,
  });
  const messages = await open({
    bind: group,
    share: true,
    multicast: broadcast ? undefined : { interface: device, ttl, group: group.address },
    inbox: site.inbox(),
  });
  const tokens = await open({
    bind: { address, port },
    share: false,
    multicast: undefined,
    inbox: site.inbox(),
  });
  // This node gets its own broadcasts, and its own packets to groups over the loopback interface.
  messages.setOwn(own);
  return { sender, receivers: [messages, tokens], group, drained: messages };
}

/** Transport `udp` on any machine, real or simulated. */
export class MulticastTransport extends IpTransport {
  constructor(context: TransportContext, log: Logger, timers: Timers, clock: Clock, machine: Machine) {
    super(context, log, timers, clock, openMulticast, machine);
  }
}

/**
 * `totem.transport: udp`. Packets for all go to a multicast group, or with `broadcast: yes` to the broadcast address of
 * the network.
 */
export class UdpTransport extends MulticastTransport {
  constructor(
    @inject(TransportContext) context: TransportContext,
    @inject(Logger) log: Logger,
    @inject(Timers) timers: Timers,
    @inject(Clock) clock: Clock,
  ) {
    super(context, log, timers, clock, thisMachine(log));
  }
}
