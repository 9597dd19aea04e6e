import type { EngineProblem, NodeId } from '@coterie/contract';
import type { Custodian, CustodyVerdict, Keeper } from '@coterie/contract/host';
import type { Backlog } from './backlog.js';
import type { Callers } from './callers.js';
import { HeldSteps } from './held-steps.js';
import type { WireRange } from './wire-range.js';

export interface Problem {
  readonly kind: EngineProblem;
  /** A predicate that follows the engine's name in a sentence. */
  readonly text: string;
  /** Whether the node is ready despite this problem. */
  readonly serves: boolean;
}

/**
 * Whether an engine takes part in the cluster, and with which wire version. Each synchronisation decides both again.
 */
export class Participation {
  /** The wire version that the members last agreed on. Before the first agreement, it is the oldest supported one. */
  wire: number;
  /** Whether the engine has taken part since it was synchronised, so that the members can rely on its state. */
  active = false;
  /**
   * Why the engine is suspended, or undefined if it takes part. A suspended engine neither receives nor sends messages,
   * and has no clients.
   */
  suspended: string | undefined = undefined;
  /** Whether the engine has failed. Synchronisation leaves it out until the engine or the daemon restarts. */
  disabled = false;
  /** Set if it is disabled because its files cannot be loaded. */
  unloaded: 'foreign' | 'unreadable' | undefined = undefined;
  /**
   * Why its state must not be merged with that of the others. It is then suspended, except during a synchronisation.
   */
  excluded: string | undefined = undefined;
  /** The problems of an engine that takes part, by the port that has found them. */
  readonly problems = new Map<object, Problem>();
  /**
   * The messages that wait while the engine gets its state later than the other members. Undefined once it is up to
   * date.
   */
  backlog: Backlog | undefined = undefined;
  /** The members that run it, as of the last synchronisation. */
  speakers: readonly NodeId[] = [];
  /** Whether its replicated state accepts writes. If this is undefined, quorum alone decides. */
  verdict: CustodyVerdict | undefined = undefined;
  /** Whether the engine needs a quorum provider, and the node has none. The reason of {@link verdict} says so. */
  lacksProvider = false;
  /** Whether the engine has accepted writes on this node before the current verdict. */
  wasWritable = false;
  /** Undefined if the engine has no epochs. */
  custodian: Custodian | undefined = undefined;
  /** Undefined if the engine has no durable state. */
  keeper: Keeper | undefined = undefined;
  /** Undefined for Coterie's own engines, which always answer their callers. */
  callers: Callers | undefined = undefined;
  /** The messages that are held back for safe delivery. */
  readonly held = new HeldSteps();

  constructor(readonly range: WireRange = { min: 1, max: 1 }) {
    this.wire = range.min;
  }

  /** Whether it gets its state before it has ever accepted a write on this node, as after each start. */
  get isStarting(): boolean {
    return this.backlog !== undefined && this.verdict !== undefined && !this.wasWritable;
  }

  /** Why the engine cannot serve programs, or undefined if it can. */
  get obstacle(): string | undefined {
    return (
      this.suspended ?? this.excluded ?? (this.backlog && 'it still gets its state from the other members')
    );
  }
}
