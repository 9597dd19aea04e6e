import { type NodeId, sameRing, type SyncDelivery } from '@coterie/contract';
import { syncDelivery } from '@coterie/contract/host';
import { auditOf, type Ports } from '../ports.js';
import { MessageId, Results, failure } from '../../wire/index.js';

/** The maximum number of digests that are kept for lagging members, and sent in one message. */
const MAX_DIGESTS = 4096;

export const OTHER_RESULTS = failure({
  kind: 'UNANSWERED',
  message: 'the members have different results for this command: their code differs, or is not deterministic',
});

export interface CheckedResult {
  readonly digest: number;
  differs: boolean;
}

/**
 * Members exchange a digest of the results of each step. It usually arrives before the step is safe and is
 * answered.
 */
export class ResultCheck {
  readonly delivery: SyncDelivery = syncDelivery(MessageId.results, Results, (message, from) =>
    this.receive(message, from),
  );
  /** This node's results, by the number of the step on this ring. */
  private readonly own = new Map<number, CheckedResult>();
  private steps = 0;
  private unsent: number[] = [];
  private reported = false;

  constructor(
    private readonly ports: Ports,
    private readonly requestToken: () => void,
  ) {}

  /** On a new ring, the comparison of the states tells whether a difference remains. */
  reset(): void {
    if (this.reported) auditOf(this.ports)?.diverged(undefined);
    this.own.clear();
    this.steps = 0;
    this.unsent = [];
    this.reported = false;
  }

  /** @param digest 0 if the step has run no command */
  add(digest: number): CheckedResult {
    const result = { digest, differs: false };
    this.own.delete(this.steps - MAX_DIGESTS);
    this.own.set(this.steps++, result);
    if (
      this.ports.Cluster.view.members.length > 1 &&
      (digest !== 0 || this.unsent.length > 0) &&
      this.unsent.push(digest) === 1
    )
      this.requestToken();
    return result;
  }

  atToken(): void {
    const { Cluster: cluster, Outbox: outbox } = this.ports;
    const digests = this.unsent.splice(0).slice(-MAX_DIGESTS);
    if (digests.length > 0)
      outbox.send(MessageId.results, Results, {
        ...cluster.view.ring,
        firstStep: this.steps - digests.length,
        digests,
      });
  }

  private receive(message: Results, from: NodeId): void {
    const { view, nodeId } = this.ports.Cluster;
    if (!sameRing(message, view.ring)) return;
    message.digests.forEach((digest, at) => {
      const own = this.own.get(message.firstStep + at);
      if (own === undefined || own.digest === digest) return;
      own.differs = true;
      if (!this.reported)
        auditOf(this.ports)?.diverged(`{${Math.min(nodeId, from)}} vs {${Math.max(nodeId, from)}}`);
      this.reported = true;
    });
  }
}
