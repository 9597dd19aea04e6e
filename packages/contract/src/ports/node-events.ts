import type { GatherReason, ShutdownReason } from '../diagnostics/reasons.js';
import type { NodeId, RingId } from '../ring.js';
import type { LinkStatus } from './transport.js';

/** The reason why a ring makes no progress. `RingStall.cause` explains the values. */
export type StallCause = 'token' | 'membership' | 'receive' | 'send' | 'flow-control' | 'synchronisation';

/**
 * An event that concerns a node or its ring membership. `why` is a human-readable reason, and `code` is its
 * machine-readable form. Times are in milliseconds.
 */
export type NodeEvent =
  /**
   * Emitted before `start`, and after each reload. `names` is keyed by node id. `settings` contains the settings that
   * must be the same on all members.
   */
  | {
      readonly kind: 'configured';
      readonly node: NodeId;
      readonly cluster: string;
      readonly names: Readonly<Record<string, string>>;
      readonly settings: Readonly<Record<string, string>>;
    }
  | { readonly kind: 'start' }
  /** The ring has entered a new state. If the state is `gather`, `code` gives the reason. */
  | {
      readonly kind: 'state';
      readonly state: 'operational' | 'gather' | 'commit' | 'recovery';
      readonly why: string;
      readonly code?: GatherReason | undefined;
    }
  /**
   * A join message has arrived from another node. `goodbye` means that the sender is leaving. `crashed` means that its
   * daemon has died instead of leaving cleanly. `disk` means that it is leaving until its disk responds again.
   */
  | {
      readonly kind: 'join';
      readonly from: NodeId;
      readonly goodbye: boolean;
      readonly crashed?: boolean;
      readonly disk?: boolean;
    }
  /** The ring has installed a configuration. */
  | {
      readonly kind: 'transitional' | 'regular';
      readonly ring: RingId;
      readonly members: readonly NodeId[];
      readonly left: readonly NodeId[];
      readonly joined: readonly NodeId[];
    }
  | { readonly kind: 'synchronised' }
  /** The quorum provider has given a verdict, which may be the same as its previous verdict. */
  | { readonly kind: 'quorum'; readonly quorate: boolean; readonly why: string }
  /** The status of the links, emitted once a second. */
  | { readonly kind: 'links'; readonly links: readonly LinkStatus[] }
  /**
   * During the last `time` milliseconds, the process did not run (`stall`), or the ring was waiting for the disk
   * (`disk`).
   */
  | { readonly kind: 'stall' | 'disk'; readonly time: number }
  /**
   * This node requests a new ring. If `code` is `withdrawal`, this node is leaving because it has stalled the ring. If
   * `quarantined` is set, it names a node that must stay out of the ring, and `why` describes the evidence.
   */
  | {
      readonly kind: 'asked';
      readonly why: string;
      readonly code: GatherReason;
      readonly stall?: StallCause;
      readonly quarantined?: NodeId;
    }
  /** The node is leaving, because it was asked to, because an engine has stopped it, or because it has failed. */
  | {
      readonly kind: 'end';
      readonly how: 'asked' | 'engine' | 'failure';
      readonly why: string;
      readonly code?: ShutdownReason | undefined;
    };

/** Describes when this node last held the token, and where it sent it. */
export interface TokenTrail {
  /** The member to which this node forwarded the token; 0 before the first token. */
  readonly sentTo: NodeId;
  /** Milliseconds since the token arrived; -1 before the first token. */
  readonly age: number;
  /** The number of times that this node has retransmitted a token since it started. */
  readonly resent: number;
}
