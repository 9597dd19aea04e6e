import {
  empty,
  type Cluster,
  type Logger,
  type NodeId,
  type Outbox,
  type Timers,
  type ViewChange,
} from '@coterie/sdk';
import { ShutdownMessage } from './ring-messages.js';

/** The longest wait, measured from the beginning of the stop. The executive abandons `quiesce` after 90 s. */
const HOLD_TIMEOUT_MS = 89_000;
/** The wait is logged only after this delay. A node that has no programs to stop consents sooner than that. */
const NOTICE_MS = 500;

/**
 * Keeps a stopping daemon in the ring until the programs on the other nodes no longer depend on its vote for quorum.
 */
export class VoteHold {
  /** The other nodes that run programs that require quorum, and that have not yet consented to this node leaving. */
  private readonly dependents = new Set<NodeId>();
  private release: (() => void) | undefined;

  constructor(
    private readonly cluster: Cluster,
    private readonly outbox: Outbox,
    private readonly timers: Timers,
    private readonly log: Logger,
  ) {}

  /**
   * Waits for `ended`, which resolves when this node's own programs have ended, and then asks the other nodes for their
   * consent. Resolves when the daemon may leave.
   */
  async after(ended: Promise<void>): Promise<void> {
    const { timers, log, dependents } = this;
    const programs = (): string => `the programs that require quorum on node ${[...dependents].join(', ')}`;
    const notice = timers.timer(() => log.info(`this node keeps its vote until ${programs()} have ended`));
    const deadline = timers.timer(() => this.release?.());
    deadline.start(HOLD_TIMEOUT_MS);
    await ended;
    if (dependents.size > 0 && deadline.running) {
      notice.start(NOTICE_MS);
      await new Promise<void>((resolve) => {
        this.release = resolve;
        this.ask();
      });
    }
    notice.stop();
    deadline.stop();
    if (dependents.size > 0) log.warn(`this node leaves although ${programs()} may need its vote`);
  }

  /**
   * Asks the other nodes for their consent. Call this again in each new ring, so that nodes that have joined are asked
   * too.
   */
  ask(): void {
    if (this.release !== undefined) this.outbox.send(ShutdownMessage.leaving, empty, undefined);
  }

  onView({ left }: ViewChange): void {
    for (const node of left) this.forget(node);
  }

  onDependent(from: NodeId): void {
    if (from !== this.cluster.nodeId) this.dependents.add(from);
  }

  onConsent(node: NodeId, from: NodeId): void {
    if (node === this.cluster.nodeId && this.release !== undefined) this.forget(from);
  }

  private forget(node: NodeId): void {
    this.dependents.delete(node);
    if (this.dependents.size === 0) this.release?.();
  }
}
