import type { EngineProblem, NodeId } from '@coterie/contract';
import type { Custodian, CustodyVerdict, Keeper } from '@coterie/contract/host';
import type { Backlog } from './backlog.js';
import type { Callers } from './callers.js';
import { HeldSteps } from './held-steps.js';
import type { WireRange } from './wire-range.js';

export interface Problem {
  readonly kind: EngineProblem;
  /** Follows the name of the engine in a sentence. */
  readonly text: string;
  /** True: the node is ready all the same. */
  readonly serves: boolean;
}

/** Whether an engine takes part in the cluster, and in which version it talks. Each synchronisation decides both again. */
export class Participation {
  /** The version of its messages that the members agreed on last; before the first agreement, the earliest that it speaks. */
  wire: number;
  /** True: it was synchronised and has taken part since, so it has state that the members can rely on. */
  active = false;
  /** True: it has missed a message. Its next synchronisation compares its state with that of the others. */
  doubtful = false;
  /** Why it is suspended: it then gets no messages, sends none and has no clients. Undefined: it takes part. */
  suspended: string | undefined = undefined;
  /** True: it has failed. Synchronisation leaves it out until the engine or the daemon is started again. */
  disabled = false;
  /** Set if it is disabled because its files cannot be loaded. */
  unloaded: 'foreign' | 'unreadable' | undefined = undefined;
  /** Why its state must not meet that of the others. It is suspended then, except during a synchronisation. */
  excluded: string | undefined = undefined;
  /** What is wrong while it takes part, by the port that has found it. */
  readonly problems = new Map<object, Problem>();
  /** What waits while the engine gets its state, later than the other members. Undefined: it has everything. */
  backlog: Backlog | undefined = undefined;
  /** The members that run it, as of the last synchronisation. */
  speakers: readonly NodeId[] = [];
  /** Whether its replicated state accepts writes. Undefined: quorum alone decides that. */
  verdict: CustodyVerdict | undefined = undefined;
  /** Undefined: it has no epochs. */
  custodian: Custodian | undefined = undefined;
  /** Undefined: it has no durable state. */
  keeper: Keeper | undefined = undefined;
  /** Undefined for the engines of Coterie, which do not leave a caller waiting. */
  callers: Callers | undefined = undefined;
  /** What waits for a message with safe delivery. */
  readonly held = new HeldSteps();

  constructor(readonly range: WireRange = { min: 1, max: 1 }) {
    this.wire = range.min;
  }

  /** Why it cannot serve programs. Undefined: it can. */
  get obstacle(): string | undefined {
    return (
      this.suspended ?? this.excluded ?? (this.backlog && 'it still gets its state from the other members')
    );
  }
}
