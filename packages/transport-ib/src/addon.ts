import { CoterieError } from '@coterie/sdk';
import { loadNative } from '@coterie/sdk/native';

/** The exports of native/addon.cc. */
export interface Addon {
  readonly Endpoint: new (options: EndpointOptions) => NativeEndpoint;
  /** The RDMA devices of this machine. Throws an error with code `ELIBRARY` if rdma-core is missing. */
  devices(): readonly Device[];
  /** The number of counters that the addon knows. */
  readonly counters: number;
}

export interface Device {
  readonly name: string;
  readonly ports: readonly DevicePort[];
}

export interface DevicePort {
  readonly port: number;
  readonly state: 'active' | 'active, deferred' | 'armed' | 'down' | 'initialising' | 'unknown';
  readonly linkLayer: 'Ethernet' | 'InfiniBand';
  /** The size in bytes of the largest datagram. */
  readonly activeMtu: number;
  /**
   * GIDs in the form of IPv6 addresses. Those of RoCE are the addresses of the interface, with IPv4 as
   * `::ffff:a.b.c.d`.
   */
  readonly gids: readonly { readonly gid: string; readonly type: 'InfiniBand' | 'RoCE v1' | 'RoCE v2' }[];
}

/** The reason why an endpoint has failed and must be closed. */
export type Failure =
  | 'address_gone'
  | 'address_moved'
  | 'device_failed'
  | 'device_removed'
  | 'group_lost'
  | 'port_down'
  | 'queue_pair_failed';

/**
 * The callbacks of an endpoint. They run from the event loop, never during a method of the endpoint. Each may close it.
 */
export interface EndpointEvents {
  /**
   * Called when `count` packets have arrived in slab number `slab`, with their offsets in the inbox, and all packets up
   * to number `sent` have been sent.
   * @param exhausted whether the device has used up the slab
   */
  completions(sent: number, slab: number, count: number, exhausted: boolean): void;
  joined(): void;
  failed(reason: Failure, status: number): void;
  established(path: number, gid: string, node: number, queuePair: number, mtu: number): void;
  /** @param status an errno */
  pathFailed(path: number, step: string, status: number): void;
  /** Returns whether this member may set up its path to this node. */
  requested(address: string, node: number, queuePair: number): boolean;
}

export interface EndpointOptions {
  readonly address: string;
  readonly port: number;
  readonly node: number;
  /** The requested number of buffers to receive and to send. The device may grant less. */
  readonly receives: number;
  readonly sends: number;
  /** The number of memory blocks that stay registered for sending. */
  readonly regions: number;
  readonly counters: Float64Array;
  readonly queue: {
    readonly buffers: Uint32Array;
    readonly offsets: Uint32Array;
    readonly lengths: Uint32Array;
    readonly targets: Uint32Array;
  };
  readonly inbox: { readonly offsets: Uint32Array; readonly lengths: Uint32Array };
  readonly events: EndpointEvents;
}

/** An endpoint in the addon. Its methods throw errors with `code` (of errno) and `syscall`. */
export interface NativeEndpoint {
  post(slab: number, bytes: Uint8Array): void;
  /** Sends packets, and returns the number of the last one. */
  send(count: number, memory: readonly Uint8Array[]): number;
  join(group: string): void;
  /** Starts to set up a path. Returns 0 or an errno. @param path the number of the path, from 1 */
  connect(path: number, address: string, port: number, timeout: number): number;
  cancel(path: number): void;
  setSources(addresses: readonly string[] | undefined): void;
  info(): {
    readonly device: string;
    readonly port: number;
    readonly state: DevicePort['state'];
    readonly mtu: number;
    readonly queuePair: number;
  };
  resources(): { readonly sendRegions: number; readonly sendsUnderWay: number };
  /** Closes the endpoint. Afterwards the device does not use any memory. */
  close(): void;
}

let addon: Addon | undefined;

/** @throws CoterieError if the addon does not load on this machine */
export function loadAddon(): Addon {
  try {
    return (addon ??= loadNative<Addon>(new URL('../', import.meta.url)));
  } catch (cause) {
    throw new CoterieError('COTERIE_E_IB_ADDON', (cause as Error).message, { cause });
  }
}
