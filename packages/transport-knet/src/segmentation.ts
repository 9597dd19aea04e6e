/** Some network drivers and tunnels lose segmented sends (UDP_SEGMENT) without an error, while single packets pass. */
import type { Logger, NodeId } from '@coterie/sdk';
import type { UdpSocket } from '@coterie/udp-sockets';

/** The values that the probes of a check, and their replies, have instead of a size. No MTU is that small. */
export const ProbeTag = { segmented: 1, control: 2 } as const;

/** The rounds in a row that lose the segmented send and not the control, before that counts as a fault. */
const MISSES = 8;
/** The rounds in a row that segmented sends must pass before they are used again. */
const PASSES = 30;

/** Whether a link uses segmented sends: only while they reach all of its members. */
export class Segmentation {
  /** Counts the packets, other than probes, that the socket may have sent as segments. */
  uses = 0;
  private readonly failing = new Set<NodeId>();

  constructor(
    private readonly link: number,
    private readonly socket: () => UdpSocket | undefined,
    private readonly log: Logger,
  ) {}

  /** Whether the socket can segment at all. */
  get possible(): boolean {
    return this.socket()?.setSegmentation !== undefined;
  }

  /** Calls `send` with segmentation on. */
  force(send: () => void): void {
    this.socket()?.setSegmentation?.(true);
    send();
    this.apply();
  }

  failsTo(node: NodeId): void {
    if (this.failing.size === 0) {
      this.log.warn(
        `Segmented sends (UDP_SEGMENT) on link ${this.link} do not reach node ${node}, but single packets do: sending single packets, which is slower. ` +
          'Suspect the network driver or a tunnel, and try: ethtool -K INTERFACE tx-udp-segmentation off',
      );
    }
    this.failing.add(node);
    this.apply();
  }

  worksTo(node: NodeId): void {
    if (!this.failing.has(node)) return;
    if (this.failing.size === 1) this.log.info(`Segmented sends on link ${this.link} arrive again`);
    this.forget(node);
  }

  forget(node: NodeId): void {
    if (this.failing.delete(node)) this.apply();
  }

  /** Call it when the link has other members or another socket. */
  setMembers(members: readonly { readonly nodeId: NodeId }[]): void {
    for (const node of this.failing)
      if (!members.some(({ nodeId }) => nodeId === node)) this.failing.delete(node);
    this.apply();
  }

  private apply(): void {
    this.socket()?.setSegmentation?.(this.failing.size === 0);
  }
}

/**
 * Tests segmented sends to one member. A round is two probes in one send, and then a single one as a control. Replies
 * come in order, so the reply to the control ends the round, and no timer is needed.
 */
export class SegmentationCheck {
  private state: 'idle' | 'sent' | 'passed' | 'repeat' = 'idle';
  private misses = 0;
  private passes = 0;
  private usesAtRound = 0;

  constructor(
    private readonly node: NodeId,
    private readonly segmentation: Segmentation,
    private readonly sendRound: () => void,
  ) {}

  /** Whether segmented sends have worked for long, and none can have been lost since the last round. */
  get isSettled(): boolean {
    return this.state === 'passed' && this.passes >= PASSES && this.usesAtRound === this.segmentation.uses;
  }

  /** Starts a round if `regular`, or if the last one has raised a suspicion. */
  beat(regular: boolean): void {
    if (!(regular || this.state === 'repeat') || !this.segmentation.possible) return;
    this.state = 'sent';
    this.usesAtRound = this.segmentation.uses;
    this.sendRound();
  }

  replied(tag: number): void {
    if (tag === ProbeTag.segmented) this.passed();
    else if (this.state === 'sent') this.missed();
  }

  /** Resets the check, because the path is down. */
  reset(): void {
    this.state = 'idle';
    this.misses = this.passes = 0;
    this.segmentation.forget(this.node);
  }

  private passed(): void {
    this.misses = 0;
    if (this.state !== 'passed' && ++this.passes === PASSES) this.segmentation.worksTo(this.node);
    this.state = 'passed';
  }

  private missed(): void {
    this.passes = 0;
    this.state = ++this.misses < MISSES ? 'repeat' : 'idle';
    if (this.misses === MISSES) this.segmentation.failsTo(this.node);
  }
}
