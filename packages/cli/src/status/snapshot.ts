import type { RingStatus, VoteStatus } from '@coterie/engine-quorum/internal';
import type { GatherReason, LinkDownReason } from '@coterie/sdk';
import type { ClockError } from './clock-errors.js';
import type { PluginProblem } from './plugin-problems.js';
import type { PluginVersions } from './plugin-versions.js';

export type { RingStatus };

export interface NodeStatus {
  readonly nodeId: number;
  readonly name: string | undefined;
  readonly address: string;
  /** Whether the node is in the ring. */
  readonly member: boolean;
  /** The node's votes; undefined for a member that is not in the nodelist. */
  readonly votes: number | undefined;
  /**
   * Since when the node has been in the answering node's ring, or missing from it. Undefined if that is before the
   * answering node's history.
   */
  readonly since: string | undefined;
}

/** A new ring. */
export interface RingChange {
  readonly at: string;
  readonly ring: string;
  readonly members: readonly number[];
  readonly joined: readonly number[];
  readonly left: readonly number[];
  /** What ended the ring before, in the words of the log. */
  readonly reason: string;
  readonly code: GatherReason | undefined;
}

export interface PluginStatus {
  readonly name: string;
  readonly kind: string;
  readonly packageName: string;
  readonly version: string;
  readonly provides: readonly string[];
  readonly requires: readonly string[];
  /**
   * The tokens that it provides for all plugins, and those that it injects from others. Absent if it was not imported.
   */
  readonly services?: readonly string[];
  readonly injects?: readonly string[];
  /** The version of its messages that an engine speaks, or can speak; '' for corosync's services, which have one. */
  readonly speaks: string;
  /** The plugin's section in corosync.conf; '' without one. */
  readonly section: string;
  readonly directory: string;
  /** Milliseconds that the import took; undefined if the plugin was not imported. */
  readonly importTime: number | undefined;
  /** Codes of the plugin's problems. */
  readonly problems: readonly string[];
}

/** This node's end of a link, or the path to a member over the link. */
export interface LinkStatus {
  /** 0 to 7. */
  readonly link: number;
  readonly address: string;
  readonly up: boolean;
  readonly reason: string | undefined;
  readonly code: LinkDownReason | undefined;
  /** The member at the other end of the path; undefined for this node's end. */
  readonly peer: number | undefined;
  /** Mean round trip in milliseconds; undefined if unknown. */
  readonly latency: number | undefined;
  /** Bytes of messages that a packet on the path carries; undefined if unknown. */
  readonly mtu: number | undefined;
  /** Whether packet loss may be the reason why `mtu` is not larger. */
  readonly mtuUncertain?: boolean;
  /** The share of the recent pings that were lost; absent unless the loss is sustained. */
  readonly loss?: number;
}

/** The node `from` reports that even its shortest recent round trip to the node `to` is long. */
export interface SlowPath {
  readonly from: number;
  readonly to: number;
  /** In milliseconds. */
  readonly latency: number;
}

/** The node `to` does not hear the node `from`. */
export interface BrokenConnection {
  readonly from: number;
  readonly to: number;
}

/** A ring that has made no progress for half a token timeout or longer. */
export interface Stall {
  /** As in `RingStall` of the SDK. */
  readonly cause: string;
  /** The nodes that the ring waits for. */
  readonly nodes: readonly number[];
  readonly reason: string;
  /** Whether the stall has lasted for a token timeout. */
  readonly overdue: boolean;
}

/** An engine that does not work on this node. */
export interface SuspendedEngine {
  readonly engine: string;
  readonly reason: string;
}

/** The last exception of an engine on this node, or the groups of members whose states differ. */
export interface EngineBug {
  readonly engine: string;
  readonly kind: 'failure' | 'diverged';
  readonly text: string;
}

/** A supervised program that ends again and again, or has failed. */
export interface FailingProgram {
  readonly name: string;
  /** How the program ended. */
  readonly reason: string;
  /**
   * Milliseconds from the end of the program to its restart; undefined if that is not known, or it does not restart.
   */
  readonly pause: number | undefined;
  /** Its failures in a row, while its supervisor restarts it. */
  readonly failures?: number | undefined;
  /** The last lines that it has printed before its last failure. */
  readonly output?: readonly string[];
  /** The process id of its supervisor, if that is not the daemon. */
  readonly supervisor?: string | undefined;
}

export interface StateProblem {
  readonly engine: string;
  readonly kind: string;
  readonly text: string;
  /** Whether the engine accepts requests despite this problem. */
  readonly serves: boolean;
}

/** The state of a node and its ring, as `coterie status --json` prints it. */
/** This node's archive. */
export interface ArchiveStatus {
  readonly folder: string;
  readonly bytes: number;
  /** Whether files have been deleted early, for lack of space. */
  readonly limited: boolean;
  /** By the name of the engine, the time to which its archive reaches back. */
  readonly since: Readonly<Record<string, string>>;
  /** The same for the end of the last gap. An engine without a gap is absent. */
  readonly gapEnds: Readonly<Record<string, string>>;
}

export interface Snapshot {
  /** The id of this node; undefined without a nodelist. */
  readonly node: number | undefined;
  readonly cluster: string;
  readonly transport: string;
  /** The encryption between the nodes: cipher and hash as in `aes256/sha256`, the transport's name for it, or `none`. */
  readonly encryption: string;
  /** Whether packets are not encrypted although the configuration does not ask for that. */
  readonly exposed: boolean;
  /** `representative.sequence`, with the sequence in hexadecimal. */
  readonly ring: string;
  /** When the daemon was started. Undefined if the daemon's database cannot be read. */
  readonly started: string | undefined;
  /** The last changes of the ring, the newest first. */
  readonly changes: readonly RingChange[];
  readonly quorate: boolean;
  /** The count of votes; undefined if no provider counts them. */
  readonly votes: VoteStatus | undefined;
  /** How many more members may fail without a loss of quorum. Undefined without quorum, or without votes. */
  readonly survives?: number | undefined;
  /** The listed daemons in the ring that have no vote. */
  readonly daemonsWithoutVote?: readonly number[];
  /** The model of the configured quorum device. */
  readonly device?: string | undefined;
  readonly nodes: readonly NodeStatus[];
  /** The members that run corosync. */
  readonly corosync?: readonly number[];
  /** The release of each member that runs Coterie, by node id; `unknown` if the member does not announce it. */
  readonly versions?: Readonly<Record<string, string>>;
  readonly plugins: readonly PluginStatus[];
  /**
   * The version of each plugin on each ring member that runs it. It is `unknown` for a node that does not report its
   * plugins, and empty for an engine that a program defines itself.
   */
  readonly pluginVersions?: PluginVersions;
  /** Absent while the node archives no engine with data. */
  readonly archive?: ArchiveStatus;
  readonly links: readonly LinkStatus[];
  /** Broken connections between any two nodes, as far as the members of the ring have noticed them. */
  readonly broken: readonly BrokenConnection[];
  readonly slow?: readonly SlowPath[];
  /** The members that lack CPU time, with the share of the time for which each was paused at least. */
  readonly starved?: readonly { readonly node: number; readonly percent: number }[];
  /** Milliseconds of the token timeout, while the members have lengthened it. */
  readonly lengthenedToken?: number;
  /** After the timeouts were shortened, the time until which a failover can take as long as before. */
  readonly formerTimeoutsUntil?: string;
  /** What the ring waits for; undefined while it makes progress. */
  readonly stall: Stall | undefined;
  /** The nodes that cannot join a new ring because their disks do not answer. */
  readonly hungDisks?: readonly number[];
  /** The nodes that keep stalling the ring. */
  readonly sick?: readonly {
    readonly node: number;
    readonly state: 'quarantined' | 'flapping';
    readonly evidence: string;
  }[];
  /** Whether `totem.quarantine` is on. */
  readonly quarantine?: true;
  /** The members to which the quarantine's pings get lost. */
  readonly lossy?: readonly { readonly node: number; readonly percent: number }[];
  /** The recent share of the time in which the ring was slow. Undefined if that is small. */
  readonly slowPercent?: number;
  /** Why this node stays away from the others; undefined if it does not. */
  readonly withdrawn: string | undefined;
  /**
   * Whether the ring has quorum, and all replicated state is complete and writable. Undefined if the daemon's
   * database cannot be read.
   */
  readonly ready: boolean | undefined;
  /** Why the node is not ready. */
  readonly waiting: string | undefined;
  /** The code of `waiting`. With `absentNodes`, only other nodes or `coterie force` can end the wait. */
  readonly waitingCode: string | undefined;
  /** The engines' problems with their replicated state, from `runtime.state.problem.*`. */
  readonly problems?: readonly StateProblem[];
  /** The reasons in `waiting` that are not among the `problems`. Set only if there are problems. */
  readonly otherWaits?: string | undefined;
  /** Says that the daemon cannot write to its state folder. */
  readonly unwritable?: string | undefined;
  /** The last replicated state that this node has lost or discarded. */
  readonly discarded: string | undefined;
  readonly aside: readonly SuspendedEngine[];
  readonly bugs?: readonly EngineBug[];
  readonly pluginProblems?: readonly PluginProblem[];
  readonly clocks?: readonly ClockError[];
  readonly failing: readonly FailingProgram[];
  /** How the configuration files of the nodes differ, or else the settings with which they run. */
  readonly differences?: { readonly files: string | undefined; readonly running: string | undefined };
  /** The counters below `stats.srp.`, under the rest of their keys. */
  readonly counters: Readonly<Record<string, number>>;
  /** The node runs inside a program, and has no corosync.conf. Absent for a daemon. */
  readonly embedded?: true;
}
