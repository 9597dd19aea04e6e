import type { GatherReason, ShutdownReason } from '../diagnostics/reasons.js';
import type { NodeId, RingId } from '../ring.js';
import type { LinkStatus } from './transport.js';

/** Why a ring makes no progress: see `RingStall`. */
export type StallCause = 'token' | 'membership' | 'receive' | 'send' | 'flow-control' | 'synchronisation';

/** What happens to a node and its membership. `why` is for people, `code` for programs. Times are in milliseconds. */
export type NodeEvent =
  /**
   * Emitted before `start`, and after each reload. `names` is keyed by node id. The members must agree on `settings`.
   */
  | {
      readonly kind: 'configured';
      readonly node: NodeId;
      readonly cluster: string;
      readonly names: Readonly<Record<string, string>>;
      readonly settings: Readonly<Record<string, string>>;
    }
  | { readonly kind: 'start' }
  /** The ring has entered a state. `gather` comes with a code. */
  | {
      readonly kind: 'state';
      readonly state: 'operational' | 'gather' | 'commit' | 'recovery';
      readonly why: string;
      readonly code?: GatherReason | undefined;
    }
  /**
   * A join has come from another node. `goodbye`: that node leaves. `crashed`: its daemon has died, and did not leave
   * cleanly. `disk`: it leaves until its disk answers.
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
  /** The quorum provider has given a verdict, perhaps the same as before. */
  | { readonly kind: 'quorum'; readonly quorate: boolean; readonly why: string }
  /** The status of the links, emitted once a second. */
  | { readonly kind: 'links'; readonly links: readonly LinkStatus[] }
  /** The process did not run (`stall`), or the ring waited for the disk (`disk`), for `time` milliseconds until now. */
  | { readonly kind: 'stall' | 'disk'; readonly time: number }
  /**
   * This node asks for a new ring. With `withdrawal` it leaves the ring, which it has stalled. With `quarantined`, that
   * node has to stay out, and `why` is the evidence.
   */
  | {
      readonly kind: 'asked';
      readonly why: string;
      readonly code: GatherReason;
      readonly stall?: StallCause;
      readonly quarantined?: NodeId;
    }
  /** The node leaves: on request, because an engine says so, or after a failure. */
  | {
      readonly kind: 'end';
      readonly how: 'asked' | 'engine' | 'failure';
      readonly why: string;
      readonly code?: ShutdownReason | undefined;
    };

/** Where a node saw the token last. */
export interface TokenTrail {
  /** The member to which this node forwarded the token; 0 before the first token. */
  readonly sentTo: NodeId;
  /** Milliseconds since the token arrived; -1 before the first token. */
  readonly age: number;
  /** This node's retransmissions of a token since its start. */
  readonly resent: number;
}
