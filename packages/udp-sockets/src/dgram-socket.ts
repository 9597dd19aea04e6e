import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import type { Slab } from '@coterie/sdk';
import { EVERY_PEER, type SendQueue } from '@coterie/sdk/transport';
import { Admission } from './admission.js';
import type { CounterName } from './counters.js';
import { interfaceOf, mtuOf } from './local-address.js';
import {
  BUFFER_SIZE,
  type Endpoint,
  type OpenSocket,
  type SocketOptions,
  type Source,
  type UdpSocket,
} from './socket.js';

/** The maximum number of bytes that may wait in libuv for room in the socket buffer. */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;

/** The counter for each error with which the system refuses a packet; the same as in native/sender.cc. */
const refusals: Readonly<Record<string, CounterName>> = {
  ENETUNREACH: 'tx_dropped.unreachable',
  EHOSTUNREACH: 'tx_dropped.unreachable',
  ENETDOWN: 'tx_dropped.unreachable',
  EADDRNOTAVAIL: 'tx_dropped.unreachable',
  EPERM: 'tx_dropped.unreachable',
  EACCES: 'tx_dropped.unreachable',
  EINVAL: 'tx_dropped.unreachable',
  EMSGSIZE: 'tx_dropped.too_long',
  ENOBUFS: 'tx_dropped.full',
  ENOMEM: 'tx_dropped.full',
};

/**
 * Returns the address itself, because it is resolved already. The lookup of dgram would delay each packet by a tick.
 */
function noLookup(
  address: string,
  _options: unknown,
  callback: (error: NodeJS.ErrnoException | null, address: string, family: number) => void,
): void {
  callback(null, address, isIPv6(address) ? 6 : 4);
}

function askForBuffers(socket: Socket, size: number): void {
  try {
    socket.setRecvBufferSize(size);
    socket.setSendBufferSize(size);
  } catch {
    // Linux grants as much as it allows. Other systems refuse a size above their limit, and keep the smaller one.
  }
}

/** The size in bytes of the largest packet that the interface of the address sends without fragments. */
function largestWhole(address: string): number {
  return (mtuOf(interfaceOf(address)) ?? Infinity) - (isIPv6(address) ? 48 : 28);
}

/** Returns `fe80::1` for `fe80::1%eth0`. */
function withoutScope(address: string): string {
  const end = address.indexOf('%');
  return end < 0 ? address : address.slice(0, end);
}

/** A socket of node:dgram. It needs one system call for each datagram, and its {@link drain} cannot read ahead. */
export class DgramSocket implements UdpSocket {
  private peers: readonly Endpoint[] = [];
  private readonly admission: Admission;
  private closed = false;
  /** The longest packet that is accepted; undefined if there is no limit. */
  private largest: number | undefined;

  static readonly open: OpenSocket = async (options) => {
    const { address, port } = options.bind;
    const socket = createSocket({
      type: isIPv6(address) ? 'udp6' : 'udp4',
      ipv6Only: isIPv6(address),
      reuseAddr: options.share,
      lookup: noLookup,
    });
    try {
      const listening = once(socket, 'listening');
      socket.bind({ address, port, exclusive: true });
      await listening;
      return new DgramSocket(socket, options);
    } catch (error) {
      socket.close();
      throw error;
    }
  };

  private constructor(
    private readonly socket: Socket,
    private readonly options: SocketOptions,
  ) {
    const { multicast, inbox, counters } = options;
    this.admission = new Admission(counters);
    if (options.broadcast) socket.setBroadcast(true);
    if (multicast !== undefined) {
      socket.setMulticastTTL(multicast.ttl);
      socket.setMulticastInterface(multicast.interface);
    }
    if (multicast?.group !== undefined) socket.addMembership(multicast.group, multicast.interface);
    askForBuffers(socket, options.buffer ?? BUFFER_SIZE);
    if (options.dontFragment) this.largest = largestWhole(options.bind.address);
    socket.on('error', () => counters.add('rx_errors', 1));
    if (inbox) {
      socket.on('message', (bytes, from) => {
        const node = this.admission.admit(withoutScope(from.address), from.port, bytes.length);
        if (node !== undefined) inbox.add(bytes, node);
      });
    }
  }

  get buffers(): { readonly receive: number; readonly send: number } {
    // Linux doubles the requested size, see socket(7).
    return { receive: this.socket.getRecvBufferSize() / 2, send: this.socket.getSendBufferSize() / 2 };
  }

  setPeers(peers: readonly Endpoint[]): void {
    this.peers = peers;
  }

  setSources(sources: readonly Source[] | undefined, unlisted?: number): void {
    this.admission.setSources(sources, unlisted);
  }

  setOwn(own: Endpoint): void {
    this.admission.setOwn(own);
  }

  setLoopback(on: boolean): void {
    this.socket.setMulticastLoopback(on);
  }

  send(queue: SendQueue): void {
    for (let i = 0; i < queue.count; i++) {
      const slab = queue.slabs[queue.buffers[i]!]!;
      const target = queue.targets[i]!;
      const offset = queue.offsets[i]!;
      const length = queue.lengths[i]!;
      if (target === EVERY_PEER) {
        for (const peer of this.peers) this.sendOne(slab, offset, length, peer);
      } else {
        const peer = this.peers[target];
        if (peer) this.sendOne(slab, offset, length, peer);
      }
    }
  }

  drain(): void {
    // node:dgram reads only when the event loop polls it.
  }

  stranger(): string | undefined {
    return this.admission.stranger;
  }

  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.socket.close();
  }

  private sendOne(slab: Slab, offset: number, length: number, peer: Endpoint): void {
    const { counters } = this.options;
    if (this.largest !== undefined && length > this.largest && this.isTooLong(length)) {
      counters.add('tx_dropped.too_long', 1);
      this.options.refused('EMSGSIZE');
      return;
    }
    if (this.socket.getSendQueueSize() + length > MAX_WAITING_BYTES) {
      counters.add('tx_dropped.full', 1);
      return;
    }
    slab.retain();
    this.socket.send(slab.bytes, offset, length, peer.port, peer.address, (error) => {
      slab.release();
      if (error === null) {
        counters.add('tx_packets', 1);
        counters.add('tx_bytes', length);
        return;
      }
      const code = (error as NodeJS.ErrnoException).code ?? 'unknown';
      counters.add(refusals[code] ?? 'tx_dropped.error', 1);
      this.options.refused(code);
    });
  }

  /** Checks the length against the current MTU of the interface, which may have grown. */
  private isTooLong(length: number): boolean {
    this.largest = largestWhole(this.options.bind.address);
    return length > this.largest;
  }
}
