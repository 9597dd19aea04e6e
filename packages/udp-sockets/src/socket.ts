import type { NodeId } from '@coterie/sdk';
import type { SendQueue } from '@coterie/sdk/transport';
import type { Counters } from './counters.js';
import type { Inbox } from './inbox.js';

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

export interface SocketOptions {
  readonly bind: Endpoint;
  /** Lets other sockets bind to the same address. With a multicast group, each of them gets a copy. */
  readonly share: boolean;
  readonly broadcast: boolean;
  /**
   * Refuses packets above the MTU with `EMSGSIZE`. Otherwise IP fragments them. node:dgram knows only the MTU of this
   * node's interface, so packets above the MTU of the path may still be fragmented.
   */
  readonly dontFragment?: boolean;
  /** The class of service (DSCP) of packets; 0 or undefined for none. node:dgram cannot set it. */
  readonly dscp?: number | undefined;
  /** The requested size in bytes of each of the system's two buffers; {@link BUFFER_SIZE} by default. */
  readonly buffer?: number;
  /** `totem.goodbye_delay`: the additional milliseconds for which the companion of a dead daemon may hold the port. */
  readonly goodbyeDelay?: number | undefined;
  readonly multicast:
    | {
        /** This node's address (IPv4), or `::%name` with the name of its interface (IPv6). */
        readonly interface: string;
        /** The TTL of packets to groups. With 0 they do not leave this machine. */
        readonly ttl: number;
        /** The group to join. */
        readonly group: string | undefined;
      }
    | undefined;
  readonly counters: Counters;
  /** The queue for all calls of {@link UdpSocket.send}. */
  readonly queue: SendQueue;
  /** Receives the datagrams. A socket without an inbox only sends. */
  readonly inbox: Inbox | undefined;
  /** Called when the system refuses a packet, during `send` or later. `code` is the system's error (`EPERM`, ...). */
  readonly refused: (code: string) => void;
}

/** An address of the nodelist. */
export interface Source {
  /** The address in the spelling of the system, without a scope. */
  readonly address: string;
  /** The node with this address; 0 if several nodes share it. */
  readonly nodeId: NodeId;
}

/** What a socket sends when its process has died. */
export interface Goodbye {
  /** Each peer gets all of them, in this order. */
  readonly datagrams: readonly Uint8Array[];
  readonly peers: readonly Endpoint[];
  /** The milliseconds from the process's death until they are sent. */
  readonly delay: number;
}

/** A bound UDP socket that moves packets in batches. Its methods do not throw. */
export interface UdpSocket {
  /** Sets the endpoints to which the targets of the queue refer by index. */
  setPeers(peers: readonly Endpoint[]): void;
  /**
   * Drops datagrams from all other addresses; undefined accepts all. The inbox gets the node of each accepted datagram.
   * @param unlisted accepts the datagrams from other addresses too, with this number as their node
   */
  setSources(sources: readonly Source[] | undefined, unlisted?: number): void;
  /** Drops datagrams from this endpoint, which are this node's own. */
  setOwn(own: Endpoint): void;
  /** Sets whether other sockets of this machine get the packets that this one sends to a group. */
  setLoopback(on: boolean): void;
  /**
   * Sets whether packets of equal size to one peer leave in one send (UDP_SEGMENT), as they do at first. It also
   * forgets which sizes the kernel has refused to segment. Without this method, packets are always sent one by one.
   */
  setSegmentation?(on: boolean): void;
  /**
   * Sends all packets of the queue, in order for each peer. The caller may clear the queue afterwards. Packets for
   * which the system has no room wait in memory, up to a limit.
   */
  send(queue: SendQueue): void;
  /**
   * Sets what is sent if this process dies while the socket is open, or undefined for nothing. The port stays bound
   * until that has been sent. Without this method, the socket sends nothing.
   * @returns why nothing will be sent, if that is so
   */
  setGoodbye?(goodbye: Goodbye | undefined): string | undefined;
  /** Delivers all datagrams that have arrived. */
  drain(): void;
  /** The last address that {@link setSources} has refused. */
  stranger(): string | undefined;
  /** The sizes in bytes of the buffers that the system has granted. */
  readonly buffers: { readonly receive: number; readonly send: number };
  close(): void;
}

/** Opens a socket. Rejects with the system's error (`code`, `syscall`). */
export type OpenSocket = (options: SocketOptions) => Promise<UdpSocket>;

/** The default size of each socket buffer (corosync: MCAST_SOCKET_BUFFER_SIZE). */
export const BUFFER_SIZE = 2 * 1024 * 1024;
