import {
  empty,
  type Cluster,
  type Logger,
  type NodeId,
  type Outbox,
  type ViewChange,
  type Votes,
} from '@coterie/sdk';
import { Consent, ShutdownMessage } from './ring-messages.js';

/** The programs of this node that require quorum. */
export interface Dependents {
  readonly requireQuorum: boolean;
  /** Ends them, and starts none until `signal` aborts. Resolves when they have ended. */
  suspend(signal: AbortSignal): Promise<unknown>;
}

/** Answers the stopping daemons. If quorum will go with them, this node first ends the programs that require it. */
export class Consents {
  /** The other members that are stopping, and whether each has its answer. */
  private readonly leaving = new Map<NodeId, boolean>();
  private suspension: AbortController | undefined;
  private ended = false;
  /** Once this node has announced such programs, the others wait for its answers. */
  private announced = false;

  constructor(
    private readonly cluster: Cluster,
    private readonly outbox: Outbox,
    private readonly votes: Votes | undefined,
    private readonly programs: Dependents,
    private readonly log: Logger,
  ) {}

  /** Call this after each synchronisation and each reload. */
  announce(): void {
    if (this.programs.requireQuorum) {
      this.announced = true;
      this.outbox.send(ShutdownMessage.dependent, empty, undefined);
      // The announcement voids earlier answers.
      for (const node of this.leaving.keys()) this.leaving.set(node, false);
    }
    this.reconsider();
  }

  onView({ left }: ViewChange): void {
    for (const node of left) this.leaving.delete(node);
  }

  onLeaving(from: NodeId): void {
    if (from === this.cluster.nodeId) return;
    this.leaving.set(from, false);
    this.reconsider();
  }

  reconsider(): void {
    const { cluster, leaving } = this;
    if (!this.announced || cluster.synchronising) return;
    if (cluster.quorate) {
      const nodes = [...leaving.keys()];
      if (nodes.length > 0 && this.votes?.quorateWithout?.(nodes) === false) {
        if (this.suspension === undefined) this.suspend(nodes);
        if (!this.ended) return;
      } else {
        this.suspension?.abort();
        this.suspension = undefined;
      }
    }
    for (const [node, answered] of leaving) {
      if (!answered) this.outbox.send(ShutdownMessage.consent, Consent, { node });
      leaving.set(node, true);
    }
  }

  private suspend(nodes: readonly NodeId[]): void {
    const { signal } = (this.suspension = new AbortController());
    this.ended = false;
    this.log.info(
      `quorum ends with the stop of node ${nodes.join(', ')}, so the programs that require it end first`,
    );
    void this.programs.suspend(signal).then(() => {
      if (signal.aborted) return;
      this.ended = true;
      this.reconsider();
    });
  }
}
