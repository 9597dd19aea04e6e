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
  /** Stops these programs, and keeps them stopped until `signal` aborts. Resolves when they have ended. */
  suspend(signal: AbortSignal): Promise<unknown>;
}

/**
 * Gives stopping daemons this node's consent to leave. If the ring will lose quorum without those daemons, this node
 * first stops its programs that require quorum.
 */
export class Consents {
  /** The other ring members that are stopping, and whether this node has already sent its consent to each of them. */
  private readonly leaving = new Map<NodeId, boolean>();
  private suspension: AbortController | undefined;
  private ended = false;
  /**
   * Whether this node has announced programs that require quorum. From then on, stopping nodes wait for its consent.
   */
  private announced = false;

  constructor(
    private readonly cluster: Cluster,
    private readonly outbox: Outbox,
    private readonly votes: Votes | undefined,
    private readonly programs: Dependents,
    private readonly log: Logger,
  ) {}

  /**
   * Tells the other nodes if this node has programs that require quorum. Call this after each synchronisation and each
   * reload.
   */
  announce(): void {
    if (this.programs.requireQuorum) {
      this.announced = true;
      this.outbox.send(ShutdownMessage.dependent, empty, undefined);
      // The announcement cancels any consent that this node gave earlier, so it must send the consent again.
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
