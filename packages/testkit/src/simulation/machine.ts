import type { NodeId } from '@coterie/sdk';
import type { Machine, SocketOptions, UdpSocket } from '@coterie/udp-sockets';
import { placeOf } from './address.js';
import type { Route } from './line.js';
import type { SimulatedNetwork } from './network.js';
import type { SimulatedProcess } from './process.js';
import { SimulatedUdpSocket } from './udp-socket.js';

/** Duration of one turn of the event loop, in milliseconds. */
const TURN = 0.02;

/** The UDP sockets of all nodes, by address and port. */
export class BoundSockets {
  private readonly sockets = new Map<string, SimulatedUdpSocket>();

  /** @throws Error with the system's code if the address is in use */
  bind(place: string, socket: SimulatedUdpSocket): void {
    if (this.sockets.get(place)?.open) throw systemError('EADDRINUSE', place);
    this.sockets.set(place, socket);
  }

  /** Delivers a datagram, if a socket is bound to its destination. */
  deliver(bytes: Uint8Array, route: Route): void {
    const { address, port } = route.destination;
    this.sockets.get(`${address}:${port}`)?.arrived(bytes, route);
  }
}

/** The machine as a transport over UDP sees it, during one life of a node. */
export class SimulatedMachine implements Machine {
  constructor(
    private readonly id: NodeId,
    private readonly process: SimulatedProcess,
    private readonly network: SimulatedNetwork,
    private readonly bound: BoundSockets,
    private readonly companions?: Map<object, () => void>,
  ) {}

  readonly open = async (options: SocketOptions): Promise<UdpSocket> => {
    const { address, port } = options.bind;
    if (!this.isLocal(address)) throw systemError('EADDRNOTAVAIL', address);
    const card = this.network.interface(this.id, placeOf(address).link);
    const { process, network, companions } = this;
    const socket = new SimulatedUdpSocket(options, { process, network, interface: card, companions });
    this.bound.bind(`${address}:${port}`, socket);
    return socket;
  };

  interfaceOf(address: string): string | undefined {
    const { link } = placeOf(address);
    return this.isLocal(address) && this.network.interface(this.id, link).up ? `eth${link}` : undefined;
  }

  numberOf(device: string | undefined): number | undefined {
    return device === undefined ? undefined : Number(device.slice(3)) + 1;
  }

  isLocal(address: string): boolean {
    return placeOf(address).node === this.id;
  }

  isUsable(address: string): Promise<boolean> {
    return Promise.resolve(this.interfaceOf(address) !== undefined);
  }

  readonly soon = (run: () => void): void => {
    this.process.schedule.after(TURN, () => this.process.input(run));
  };
}

function systemError(code: string, what: string): Error {
  return Object.assign(new Error(`bind ${code} ${what}`), { code, syscall: 'bind' });
}
