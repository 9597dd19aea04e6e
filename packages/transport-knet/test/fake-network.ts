import type { OpenSocket, SocketOptions, UdpSocket } from '@coterie/udp-sockets';
import { EVERY_PEER } from '@coterie/sdk/transport';
import type { FakeTime } from './fake-time.js';

const HEADERS = 28;

/** A packet that has been sent and has not arrived. */
export interface Passing {
  readonly from: string;
  readonly to: string;
  readonly port: number;
  /** The size in bytes with the headers of IP and UDP. */
  readonly size: number;
  readonly bytes: Uint8Array;
  /** Whether it has left with others in one send, as with UDP_SEGMENT. */
  readonly segmented: boolean;
}

/** A network of sockets with a delay of half a millisecond, in the time of a test. */
export class FakeNetwork {
  /** The MTU of the interfaces. Longer packets are refused. */
  mtu = 1500;
  delay = 0.5;
  /** Whether the packet arrives. */
  passes: (packet: Passing) => boolean = () => true;
  readonly sent: Passing[] = [];
  /** Addresses that do not exist on any machine. */
  readonly absent = new Set<string>();
  private readonly sockets = new Map<string, (bytes: Uint8Array, from: string) => void>();

  constructor(private readonly time: FakeTime) {}

  readonly open: OpenSocket = async (options) => {
    const { address, port } = options.bind;
    const place = `${address}:${port}`;
    if (this.absent.has(address)) throw Object.assign(new Error('absent'), { code: 'EADDRNOTAVAIL' });
    if (this.sockets.has(place)) throw Object.assign(new Error('taken'), { code: 'EADDRINUSE' });
    return new FakeSocket(
      this,
      options,
      () => this.sockets.delete(place),
      (take) => void this.sockets.set(place, take),
    );
  };

  carry(packet: Passing): void {
    this.sent.push(packet);
    if (!this.passes(packet)) return;
    const { from, to, port, bytes } = packet;
    this.time.after(this.delay, () => this.sockets.get(`${to}:${port}`)?.(bytes, from));
  }

  /** Delivers a packet to a socket, as if it came from that address. */
  inject(from: string, to: string, port: number, bytes: Uint8Array): void {
    this.sockets.get(`${to}:${port}`)?.(bytes, from);
  }
}

class FakeSocket implements UdpSocket {
  readonly buffers = { receive: 1 << 23, send: 1 << 23 };
  private peers: Parameters<UdpSocket['setPeers']>[0] = [];
  private segmentation = true;
  private unlisted: number | undefined;
  private sources: ReadonlyMap<string, number> | undefined;

  constructor(
    private readonly network: FakeNetwork,
    private readonly options: SocketOptions,
    readonly close: () => void,
    listen: (take: (bytes: Uint8Array, from: string) => void) => void,
  ) {
    listen((bytes, from) => {
      const node = this.sources ? (this.sources.get(from) ?? this.unlisted) : 0;
      if (node === undefined) return options.counters.add('rx_dropped.unlisted');
      options.inbox!.add(bytes, node);
    });
  }

  setPeers(peers: typeof this.peers): void {
    this.peers = peers;
  }

  setSources(sources: Parameters<UdpSocket['setSources']>[0], unlisted?: number): void {
    this.unlisted = unlisted;
    this.sources = sources && new Map(sources.map(({ address, nodeId }) => [address, nodeId]));
  }

  setSegmentation(on: boolean): void {
    this.segmentation = on;
  }

  setOwn(): void {}
  setLoopback(): void {}
  drain(): void {}

  send({ count, memory, buffers, offsets, lengths, targets }: SocketOptions['queue']): void {
    const joinsNext = (i: number): boolean =>
      i >= 0 && i + 1 < count && targets[i] === targets[i + 1] && lengths[i]! >= lengths[i + 1]!;
    for (let i = 0; i < count; i++) {
      const segmented = this.segmentation && (joinsNext(i - 1) || joinsNext(i));
      const bytes = memory[buffers[i]!]!.slice(offsets[i]!, offsets[i]! + lengths[i]!);
      const size = bytes.length + HEADERS;
      const peers = targets[i] === EVERY_PEER ? this.peers : [this.peers[targets[i]!]!];
      for (const { address: to, port } of peers) {
        if (size <= this.network.mtu) {
          this.network.carry({ from: this.options.bind.address, to, port, size, bytes, segmented });
          continue;
        }
        this.options.counters.add('tx_dropped.too_long');
        this.options.refused('EMSGSIZE');
      }
    }
  }

  stranger(): undefined {
    return undefined;
  }
}
