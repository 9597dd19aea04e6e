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
  /** What the engine's replicated state waits for, as a sentence. Undefined if it is complete and writable. */
  readonly waiting?: string;
  /** What needs an operator's attention, as `runtime.state.problem.ENGINE.*` of the database has it. */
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
 * A listener for the ring's events. Its methods are called synchronously, and must neither throw nor take long, because
 * the token waits for them.
 */
export interface RingWatcher {
  /** Called when the token has arrived and was forwarded. */
  tokenForwarded(): void;
  /** Called when the ring enters a state: see {@link Observations.state}. `gather` comes with a code. */
  stateChanged(state: string, reason: string, code?: GatherReason): void;
  /** Called when the engines of all members agree again. */
  synchronisationEnded(): void;
  /** Called when the ring's check for pauses, a timer of `intervalMs`, has fired `delayMs` late. */
  delaySampled?(intervalMs: number, delayMs: number): void;
}

/** A ring that has made no progress for a token timeout or longer. */
export interface RingStall {
  /**
   * `token`: it does not come round. `membership`: the nodes do not agree on a new ring. `receive`, `send`: the token
   * passes, but messages do not reach the nodes, or do not leave them. `flow-control`: they may not send.
   * `synchronisation`: an engine does not finish on them.
   */
  readonly cause: StallCause;
  /** The nodes that the ring waits for; none if that is not known yet. */
  readonly nodes: readonly NodeId[];
  readonly milliseconds: number;
  /** The cause and the nodes in words. */
  readonly reason: string;
}

/** What the daemon knows and counts, for plugins that show it. */
export interface Observations {
  /** `operational`: the ring works. `gather`, `commit`, `recovery`: the steps to a new ring. */
  readonly state: string;
  readonly view: View;
  /** Whether the engines of all members agree. Until they do, programs have to wait. */
  readonly synchronised: boolean;
  readonly quorate: boolean;
  /** The current stall. Undefined while the ring makes progress. */
  readonly ringStall?: RingStall | undefined;
  readonly engines: readonly ObservedEngine[];
  /** The reasons that plugins have given to `Owner.setUnready`, each after the plugin's name. */
  readonly unready?: readonly string[];
  /** How often the process has not run for a large part of the token timeout. */
  readonly stalls: number;
  /**
   * Ended connections of programs. `left`: the program has ended it. `behind`: it did not read its events. `closed`:
   * the daemon has ended it for another reason.
   */
  readonly disconnected: Readonly<Record<'left' | 'behind' | 'closed', number>>;
  /** The numbers that the database shows, by their keys, except that no program can clear them. */
  counts(): ReadonlyMap<string, number>;
  /** Adds a watcher. Returns a function that removes it. */
  watch(watcher: RingWatcher): () => void;
  /** Calls `listener` for each event, under the rules of {@link RingWatcher}. Returns the function that removes it. */
  follow(listener: (event: NodeEvent) => void): () => void;
  tokenTrail(): TokenTrail;
}
export const Observations = token<Observations>('Observations');
