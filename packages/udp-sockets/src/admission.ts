import type { NodeId } from '@coterie/sdk';
import type { Counters } from './counters.js';
import { plain } from './local-address.js';
import type { Endpoint, Source } from './socket.js';

/** Decides by the source address which datagrams to accept, for sockets that check each datagram in TypeScript. */
export class Admission {
  /** The last address that was refused. */
  stranger: string | undefined;
  /** The listed nodes by address; undefined if all addresses are accepted. */
  private sources: ReadonlyMap<string, NodeId> | undefined;
  private unlisted: number | undefined;
  private own: Endpoint | undefined;

  constructor(private readonly counters: Counters) {}

  setSources(sources: readonly Source[] | undefined, unlisted?: number): void {
    this.unlisted = unlisted;
    this.sources = sources && new Map(sources.map(({ address, nodeId }) => [address, nodeId]));
  }

  setOwn({ address, port }: Endpoint): void {
    this.own = { address: plain(address), port };
  }

  /**
   * Counts a datagram of `length` bytes. Returns the node that sent it (0 if unknown), or undefined if it must be
   * dropped.
   */
  admit(address: string, port: number, length: number): NodeId | undefined {
    const { counters, own, sources } = this;
    if (own !== undefined && port === own.port && address === own.address) {
      counters.add('rx_dropped.own', 1);
      return undefined;
    }
    const node = sources === undefined ? 0 : (sources.get(address) ?? this.unlisted);
    if (node === undefined) {
      counters.add('rx_dropped.unlisted', 1);
      this.stranger = address;
      return undefined;
    }
    counters.add('rx_packets', 1);
    counters.add('rx_bytes', length);
    return node;
  }
}
