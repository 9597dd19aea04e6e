import type { DatabaseValue } from './database.js';
import type { LinkDownReason } from '../diagnostics/reasons.js';
import type { NodeId } from '../ring.js';
import type { Slab } from './slab.js';
import { token } from './token.js';

/**
 * A batch of packets that arrived together. Packet `i` occupies `lengths[i]` bytes at `offsets[i]` in `slab`.
 *
 * The batch object and its arrays belong to the transport, and are valid only during the call. The bytes of the packets
 * stay unchanged for as long as the slab is retained, because the transport reuses the memory only after the slab has
 * returned to its pool.
 */
export interface PacketBatch {
  readonly slab: Slab;
  readonly count: number;
  readonly offsets: Uint32Array;
  readonly lengths: Uint32Array;
  /**
   * `senders[i]` is the id of the node whose address in the nodelist matches the source of packet `i`. It is 0 if the
   * source is unknown or several nodes share the address. Absent if the transport cannot identify any sender.
   */
  readonly senders?: Uint32Array;
}

/** The callbacks through which a transport reports received packets and changes of its interface to the ring. */
export interface TransportEvents {
  /**
   * Passes received packets to the ring, and never throws. Call it from the event loop, never from inside `broadcast`,
   * `unicast` or `flush`.
   */
  received(batch: PacketBatch): void;
  /** Reports that this node's own interface went down or came back. The node's identity stays the same. */
  linkChanged(up: boolean): void;
}

/** A node of the nodelist. */
export interface Member {
  readonly nodeId: NodeId;
  /** The node's IP address or host name (`ring0_addr`). */
  readonly address: string;
  /**
   * The node's own port (`ring0_port`), which lets several nodes share one address. 0 means that the node uses the
   * transport's port.
   */
  readonly port: number;
  /**
   * The node's address on each link, in order of link number. `address` and `port` repeat the values of the first link.
   * Absent if there is only link 0.
   */
  readonly links?: readonly MemberLink[];
  /**
   * Whether the node is a member of this node's ring. If so, the addresses in use are known to work, even if the node's
   * host names now resolve to other addresses.
   */
  readonly connected?: boolean;
}

/** The address of a member on one of the links (`ringN_addr`, `ringN_port`). */
export interface MemberLink {
  /** The link number, 0 to 7. */
  readonly link: number;
  readonly address: string;
  /** The member's own port. 0 means that the member uses the link's port. */
  readonly port: number;
}

/** The status of one of this node's links. */
export interface LinkStatus {
  readonly link: number;
  readonly address: string;
  readonly up: boolean;
  /** Why the link is down. Undefined if it is up. */
  readonly reason: string | undefined;
  /** The machine-readable form of `reason`, if one of the codes fits. */
  readonly code?: LinkDownReason | undefined;
  /** The status of the connection to each other member, if the transport maintains a separate connection to each. */
  readonly peers?: readonly PeerStatus[];
}

/** The status of the connection to one other member over one link. */
export interface PeerStatus {
  readonly nodeId: NodeId;
  readonly address: string;
  readonly up: boolean;
  /** Why the connection is down. Undefined if it is up. */
  readonly reason: string | undefined;
  /**
   * The machine-readable form of `reason`, if one of the codes applies. `coterie status` and `coterie why` base their
   * explanations on it.
   */
  readonly code?: LinkDownReason | undefined;
  /**
   * The fraction of recent pings that were lost, from 0 to 1. Absent if there is no sustained loss, or if the transport
   * does not measure loss.
   */
  readonly loss?: number;
  /** Whether `mtu` may be too low because packets were lost. */
  readonly mtuUncertain?: boolean;
  /** The shortest round-trip time of the last few seconds, in milliseconds. Absent if unknown. */
  readonly minLatency?: number;
  /** The mean round-trip time in milliseconds. Absent if the transport does not measure it, or does not know it yet. */
  readonly latency?: number;
  /** The number of payload bytes that fit into one packet on this connection. Absent if unknown. */
  readonly mtu?: number;
  /**
   * Running totals of the pings that were sent to the peer, that the peer answered (however late), and that were
   * received from the peer. Absent if the transport does not send pings.
   */
  readonly pings?: { readonly sent: number; readonly answered: number; readonly received: number };
}

/** Reports the current state of this node's links. */
export interface Links {
  status(): readonly LinkStatus[];
  /** Returns the IP address in use for a node on a link. See {@link Transport.addressOf}. */
  addressOf?(node: NodeId, link: number): string | undefined;
}
export const Links = token<Links>('Links');

/**
 * The steps with which all members change the key or the cipher together. First, a reload supplies the new key, after
 * which a node accepts packets that are encrypted with either key. The `cfg` engine then leads the members through the
 * remaining steps.
 */
export interface KeyChange {
  /** Whether a reload has configured a key or cipher other than the one in use. */
  readonly pending: boolean;
  /** Starts encrypting this node's outgoing packets with the new key. */
  use(): void;
  /** Wipes the old key and refuses packets encrypted with it. Called once all members send with the new key. */
  finish(): void;
}
export const KeyChange = token<KeyChange>('KeyChange');

/**
 * Carries packets between the nodes on a best-effort basis. A transport may lose, duplicate and reorder packets, but
 * must never change or truncate a packet.
 *
 * Packets are queued until {@link flush} passes them all to the network, in the order in which they were queued. The
 * transport must either copy a queued packet or retain its slab until the packet has been sent.
 */
export interface Transport {
  /**
   * Opens the sockets. If the configuration cannot work, for example because the port is in use, the promise rejects
   * with an error that has a code. If this node's address or host name is not available yet, the promise resolves with
   * the link down, and the transport keeps trying.
   */
  open(events: TransportEvents): Promise<void>;
  /**
   * Queues a packet for every other member. The transport may also deliver a copy to this node, but does not have to.
   */
  broadcast(slab: Slab, offset: number, length: number): void;
  /**
   * Queues a packet for one member, which may be this node. Returns false, and queues nothing, if the member has no
   * known address.
   */
  unicast(member: NodeId, slab: Slab, offset: number, length: number): boolean;
  /**
   * Passes all packets that `broadcast` and `unicast` have queued to the network, in the order in which they were
   * queued. It must not call `received` synchronously.
   */
  flush(): void;
  /**
   * Synchronously passes all packets that have arrived so far to `received`. The ring calls this method whenever the
   * token arrives, so that messages that were sent before the token are not considered lost. corosync's totemsrp drains
   * its multicast sockets at the same point.
   *
   * The method does nothing if the transport's tokens cannot overtake messages, or if the transport cannot read
   * synchronously.
   */
  drain(): void;
  /**
   * Sets the packet that the transport must broadcast if this process dies before {@link close} is called. Pass
   * undefined to send no packet.
   *
   * The other members drop this node immediately when they receive the packet. It must therefore never be sent while
   * the process is alive, however long the process is paused, or after the node's next daemon has sent a packet. If the
   * transport lacks this method, the other members wait for their timeouts.
   */
  prepareGoodbye?(packet: Uint8Array | undefined): void;
  /** Sets the nodes of the nodelist, including this node. The sockets for unchanged nodes stay open. */
  setMembers(members: readonly Member[]): void;
  /**
   * Applies new settings after a reload, or after the token timeout has changed. During a reload, it is called after
   * {@link setMembers}. It may be called before {@link open}. A transport without this method keeps its settings until
   * the daemon is restarted.
   */
  reconfigure?(context: TransportContext): void;
  /** The steps of a key change. Absent if the transport does not encrypt. */
  readonly keyChange?: KeyChange;
  links(): readonly LinkStatus[];
  /**
   * Returns the IP address in use for a node on a link. The node may be this node. Returns undefined if the node's host
   * name has not been resolved yet. Without this method, tools cannot show an address for a node that is listed by host
   * name.
   */
  addressOf?(node: NodeId, link: number): string | undefined;
  /** Returns the transport's counters by name. They count the traffic, and the dropped packets for each reason. */
  counters(): ReadonlyMap<string, number>;
  /**
   * Returns additional statistics for the database, keyed by their database keys without the prefix `stats.`. The
   * executive calls this method at most once a second.
   */
  statistics?(): ReadonlyMap<string, DatabaseValue>;
  /** Resets {@link statistics} to zero. Called when a program sets `stats.clear.knet`. */
  clearStatistics?(): void;
  /**
   * Sends the packets that have been flushed, the last of which is this node's leave message, and then releases all
   * sockets, timers and slabs. The executive waits at most two seconds for the promise.
   */
  close(): Promise<void>;
}

/** The class of a transport. All of its constructor parameters must be decorated with `@inject`. */
export interface TransportClass {
  new (...args: never[]): Transport;
  /**
   * Returns the size in bytes of the largest datagram that this node can send and receive. If corosync.conf sets
   * `netmtu: auto`, the executive calls this method before it constructs the transport, and the `netmtu` in `context`
   * is meaningless. If the class lacks this method, the executive uses the default size.
   * @throws CoterieError if the size cannot be determined
   */
  largestDatagram?(context: TransportContext): Promise<number>;
}

/** The configuration that a transport receives about the node on which it runs. */
export interface TransportContext {
  readonly nodeId: NodeId;
  readonly members: readonly Member[];
  /** The name by which `totem.transport` has selected the transport. */
  readonly name: string;
  /**
   * The validated settings of the section `totem`, including its subsection `interface`. They correspond to the keys in
   * corosync.conf.
   */
  readonly totem: TotemTransportSettings;
  /**
   * The shared key, if the configuration enables encryption or authentication. The transport owns this buffer. It must
   * wipe the key when it no longer needs it, and must never reveal it.
   */
  readonly key?: Uint8Array;
  /**
   * A second key, which the transport uses only for decryption. A member has a second key while a series of rollouts
   * rotates the cluster's key.
   */
  readonly secondaryKey?: Uint8Array;
}
export const TransportContext = token<TransportContext>('TransportContext');

/** The settings of `totem` that concern transports, with defaults filled in (corosync.conf(5)). */
export interface TotemTransportSettings {
  readonly clusterName: string;
  readonly ipVersion: 'ipv4' | 'ipv6' | 'ipv4-6' | 'ipv6-4';
  readonly netmtu: number;
  /** The DSCP value of the packets (`ip_dscp`). If 0 or undefined, the transport chooses. */
  readonly ipDscp?: number;
  /**
   * The delay in milliseconds between the death of the process and the sending of its leave message (`goodbye_delay`).
   * Defaults to 0.
   */
  readonly goodbyeDelay?: number;
  /**
   * Whether the setting `quarantine` is on. If so, a transport with several links should avoid a link that loses
   * packets.
   */
  readonly quarantine?: boolean;
  /** The number of messages that all members together may send in one rotation of the token (`window_size`). */
  readonly windowSize: number;
  readonly blockUnlistedIps: boolean;
  /** Milliseconds between two checks of the interface (`downcheck`). */
  readonly downcheck: number;
  readonly interface: {
    readonly bindnetaddr: string | undefined;
    readonly mcastaddr: string | undefined;
    readonly mcastport: number;
    readonly broadcast: boolean;
    readonly ttl: number;
  };
  /** The cipher and hash. Absent if the manifest does not declare `encryption`. */
  readonly encryption?: Encryption;
  /**
   * The values of the settings that the transport declares in its manifest. Absent if the manifest declares no
   * settings, no encryption and only one link.
   */
  readonly declared?: DeclaredSettings;
}

/** The cipher and the hash that `crypto_cipher` and `crypto_hash` select, or that `secauth` implies. */
export interface Encryption {
  readonly cipher: 'none' | 'aes128' | 'aes192' | 'aes256';
  readonly hash: 'none' | 'md5' | 'sha1' | 'sha256' | 'sha384' | 'sha512';
}

/** The values of the settings that a transport declares in its manifest, validated and with defaults filled in. */
export interface DeclaredSettings {
  /**
   * The transport's own settings in the section `totem`. A member adds two boolean settings:
   * - `compares_cluster_names`: the transport should refuse nodes that have a different cluster name.
   * - `learns_members`: the transport should connect to every node that has the key, even if the node is not listed.
   *   This setting can be true only if the transport has the capability `learnsMembers`.
   */
  readonly totem: Readonly<Record<string, unknown>>;
  /** The configured links, in order of link number. */
  readonly links: readonly {
    readonly link: number;
    /** The link's port (`mcastport`). */
    readonly port: number;
    readonly interface: Readonly<Record<string, unknown>>;
  }[];
  /** The current token timeout in milliseconds, for timers that depend on it. */
  readonly token: number;
}

/** The settings of `totem` for knet, with defaults filled in. Times are in milliseconds. */
export interface KnetSettings extends Encryption {
  readonly linkMode: 'passive' | 'active' | 'rr';
  /**
   * Whether this node sends its cluster name, and refuses links to nodes that send a different name. corosync does not
   * compare cluster names, so only members that run without a daemon enable this.
   */
  readonly comparesClusterNames?: boolean;
  /**
   * Whether this node connects to nodes that are missing from the nodelist or are listed with another address, provided
   * that it has a key. The node then also waits while an older process is using its node id. This applies only to
   * members that run without a daemon, because their set of voters is part of the agreed state.
   */
  readonly learnsMembers?: boolean;
  /**
   * Whether frames that are sent over a lossy link are also sent over the next link. corosync, by contrast, waits until
   * the link is down.
   */
  readonly avoidsLoss?: boolean;
  /** The links, in order of link number. */
  readonly links: readonly KnetLinkSettings[];
  /** `knet_mtu`: the size of a packet in bytes, including its IP header. 0 means path MTU discovery. */
  readonly mtu: number;
  /**
   * The interval between two runs of path MTU discovery, in milliseconds. It is derived from `knet_pmtud_interval`,
   * which is in seconds.
   */
  readonly mtuInterval: number;
  readonly compression: {
    readonly model: 'none' | 'zlib';
    /** The minimum size in bytes at which a frame is compressed. */
    readonly threshold: number;
    readonly level: number;
  };
}

/** The settings of one link of the knet transport. */
export interface KnetLinkSettings {
  /** The link number (`linknumber`), from 0 to 7. */
  readonly link: number;
  /** The link's port (`mcastport`), which the other members use too. */
  readonly port: number;
  /** The link's priority. The link with the highest priority is used. */
  readonly priority: number;
  readonly pingInterval: number;
  /**
   * The ping interval that replaces {@link pingInterval} while the link is healthy and is the only link that reaches
   * the member.
   */
  readonly solePingInterval?: number;
  readonly pingTimeout: number;
  /** The number of measurements over which the mean latency is calculated. */
  readonly pingPrecision: number;
  readonly pongCount: number;
}
