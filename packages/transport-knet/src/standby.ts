import type { Logger, NodeId } from '@coterie/sdk';
import { endText, type Holder } from './greeting.js';

/**
 * The rounds of greetings after which a silent process counts as gone. Counting rounds instead of time makes a pause of
 * this process harmless.
 */
const SILENT_ROUNDS = 10;
/** The rounds for which an older member must be up before the others are admitted. */
const HEAD_START = 2;

/**
 * Keeps a process out of every ring while an older one has its node id. Otherwise it could found a second cluster with
 * other newcomers. For the same reason it afterwards connects to the older members first.
 */
export class Standby {
  /** The older processes that have answered, by address. */
  private readonly elders = new Map<string, { readonly holder: Holder; blocks: boolean; silent: number }>();
  private state: 'free' | 'waiting' | 'returning' = 'free';
  private returningFor = 0;
  private connectedFor = 0;

  constructor(
    private readonly ownId: NodeId,
    private readonly log: Logger,
    private readonly changed: () => void,
  ) {}

  get waiting(): boolean {
    return this.state === 'waiting';
  }

  /** The processes to greet in each round. */
  get watched(): readonly Holder[] {
    return this.state === 'free' ? [] : Array.from(this.elders.values(), ({ holder }) => holder);
  }

  admits(nodeId: NodeId): boolean {
    if (this.state !== 'returning') return this.state === 'free';
    return this.watched.some((elder) => elder.nodeId === nodeId);
  }

  /**
   * Records the answer of an older process.
   * @param twin the other process with this node's id, if the older one is that or knows of it
   */
  answered(elder: Holder, twin: Holder | undefined): void {
    this.elders.set(endText(elder), { holder: elder, blocks: twin !== undefined, silent: 0 });
    if (twin === undefined || this.waiting) return;
    this.log.warn(
      `Another process is node ${this.ownId}, at ${endText(twin)}: this one stays on standby until it stops`,
    );
    this.enter('waiting');
  }

  round(isUp: (nodeId: NodeId) => boolean): void {
    for (const [end, elder] of this.elders) if (++elder.silent > SILENT_ROUNDS) this.elders.delete(end);
    if (this.waiting && ![...this.elders.values()].some(({ blocks }) => blocks)) {
      this.log.info(`The other process that was node ${this.ownId} has stopped: this one takes over`);
      this.returningFor = this.connectedFor = 0;
      this.enter('returning');
    } else if (this.state === 'returning') {
      if (this.watched.some(({ nodeId }) => isUp(nodeId))) this.connectedFor++;
      if (this.connectedFor >= HEAD_START || ++this.returningFor > SILENT_ROUNDS) this.enter('free');
    }
  }

  private enter(state: Standby['state']): void {
    this.state = state;
    this.changed();
  }
}
