import type { GatherReason } from '../diagnostics/reasons.js';
import type { NodeId, View } from '../ring.js';
import type { NodeEvent, StallCause, TokenTrail } from './node-events.js';
import { token } from './token.js';

/** An engine of this node, as its clients see it. */
export interface ObservedEngine {
  readonly name: string;
  /** The number of connected programs. */
  readonly clients: number;
  /** Whether programs can use the engine. False while it is suspended, or still receiving its state. */
  readonly serving: boolean;
  /**
   * A sentence that says what the engine's replicated state is waiting for. Undefined if the state is complete and
   * writable.
   */
  readonly waiting?: string;
  /**
   * The problems that need an operator's attention. The database lists the same problems under
   * `runtime.state.problem.ENGINE.*`.
   */
  readonly problems?: readonly EngineProblem[];
}

/** A problem of an engine that needs an operator's attention. docs/reference/monitoring.md explains each. */
export type EngineProblem =
  | 'failed'
  | 'missing'
  | 'diverged'
  | 'foreign'
  | 'conflict'
  | 'unreadable'
  | 'unwritable';

/**
 * A listener for the ring's events. Its methods are called synchronously while the token waits, so they must return
 * quickly and must not throw.
 */
export interface RingWatcher {
  /** Called after this node has received the token and forwarded it. */
  tokenForwarded(): void;
  /**
   * Called when the ring enters one of the states that {@link Observations.state} describes. If the state is `gather`,
   * `code` gives the reason.
   */
  stateChanged(state: string, reason: string, code?: GatherReason): void;
  /** Called when the engines of all members have finished synchronising. */
  synchronisationEnded(): void;
  /**
   * Called when the timer with which the ring detects pauses has fired. The timer's interval is `intervalMs`, and it
   * fired `delayMs` late.
   */
  delaySampled?(intervalMs: number, delayMs: number): void;
}

/** Describes a stall, in which the ring has made no progress for at least one token timeout. */
export interface RingStall {
  /**
   * What the ring is waiting for:
   * - `token`: the token does not complete its rotation.
   * - `membership`: the nodes cannot agree on a new ring.
   * - `receive`: the token rotates, but messages do not reach the nodes in `nodes`.
   * - `send`: the token rotates, but the messages of these nodes do not leave them.
   * - `flow-control`: flow control prevents these nodes from sending.
   * - `synchronisation`: an engine on these nodes does not finish synchronising.
   */
  readonly cause: StallCause;
  /** The nodes that the ring is waiting for. Empty if they are not known yet. */
  readonly nodes: readonly NodeId[];
  readonly milliseconds: number;
  /** A human-readable description of the cause and the nodes involved. */
  readonly reason: string;
}

/** The daemon's status and counters, for plugins that display or export them. */
export interface Observations {
  /**
   * The state of the ring protocol. It is `operational` while the ring is working. `gather`, `commit` and `recovery`
   * are the steps in which a new ring forms.
   */
  readonly state: string;
  readonly view: View;
  /** Whether the engines of all members have finished synchronising. Until they have, programs must wait. */
  readonly synchronised: boolean;
  readonly quorate: boolean;
  /** The current stall. Undefined while the ring makes progress. */
  readonly ringStall?: RingStall | undefined;
  readonly engines: readonly ObservedEngine[];
  /**
   * Further reasons why the node is not ready. These are a wait for the lease of an absent node, and the reasons that
   * plugins have passed to `Owner.setUnready`, each prefixed with the plugin's name.
   */
  readonly unready?: readonly string[];
  /** The number of times that the process has been paused for a large part of the token timeout. */
  readonly stalls: number;
  /**
   * The number of client connections that have ended, by cause:
   * - `left`: the program closed the connection.
   * - `behind`: the daemon closed it because the program did not read its events.
   * - `closed`: the daemon closed it for another reason.
   */
  readonly disconnected: Readonly<Record<'left' | 'behind' | 'closed', number>>;
  /**
   * Returns the counters that the database shows, under the same keys. Unlike the values in the database, these values
   * cannot be cleared by a program.
   */
  counts(): ReadonlyMap<string, number>;
  /** Adds a watcher. Returns a function that removes it. */
  watch(watcher: RingWatcher): () => void;
  /**
   * Calls `listener` for each event. Like a {@link RingWatcher}, the listener must return quickly and must not throw.
   * Returns a function that removes the listener.
   */
  follow(listener: (event: NodeEvent) => void): () => void;
  tokenTrail(): TokenTrail;
}
export const Observations = token<Observations>('Observations');
