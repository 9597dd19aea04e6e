import { PacketKind } from './packet.js';

/** The kinds of packets in corosync's statistics. */
export const trafficKinds = ['data', 'ping', 'pong', 'pmtu'] as const;
const PMTU = 3;

/** The number of packets and bytes in one direction, by kind. */
export class Flow {
  readonly packets = new Float64Array(trafficKinds.length);
  readonly bytes = new Float64Array(trafficKinds.length);

  /** @param kind the kind in the header of the packet */
  add(kind: number, packets: number, bytes: number): void {
    const place = kind === PacketKind.data ? 0 : Math.min(kind - PacketKind.ping + 1, PMTU);
    this.packets[place]! += packets;
    this.bytes[place]! += bytes;
  }
}

/** The traffic to and from a member over one link. */
export class Traffic {
  readonly sent = new Flow();
  readonly received = new Flow();
}
