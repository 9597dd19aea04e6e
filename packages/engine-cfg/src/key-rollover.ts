import type { KeyChange, Logger, NodeId, Timer, Timers } from '@coterie/sdk';

/** The steps of a change of keys that a member reports (corosync: cfg_message_crypto_reconfig_phase_t). */
export const Phase = { understands: 1, uses: 2 } as const;

/** The ring, as a change of keys sees it. */
export interface RolloverRing {
  readonly nodeId: NodeId;
  /** The members of the current ring. */
  members(): readonly NodeId[];
  /** The members that wait for each other, which corosync nodes do not; undefined until that is known. */
  waitingMembers(): readonly NodeId[] | undefined;
  /** Whether the file that this node has read last selects a cipher. */
  encrypts(): boolean;
  /** Reports a phase to all members, this one included. */
  report(phase: number): void;
  /** Reads this node's file again, because the others did that while this node was away. */
  readAgain(): void;
}

/** The time in milliseconds for each step. A member whose file has no new key does not report. */
const STEP_TIMEOUT_MS = 10_000;

/**
 * Changes the key of this node without losing contact to a member. A reload brings the new key, which at first only
 * opens packets, and the node reports that. When all members have reported it, the node sends under the new key, and
 * reports that too. It drops the old key when all members have stopped using it.
 *
 * corosync nodes do not wait. They refuse the old key two rotations of the token after the message to read their files.
 * By then this node may not have read its own file. So with a corosync node in the ring, this node uses the new key as
 * soon as it has it. Otherwise the others could not read any of its packets, not even its report.
 */
export class KeyRollover {
  private stage: 'none' | 'understands' | 'uses' = 'none';
  private readonly understanding = new Set<NodeId>();
  private readonly using = new Set<NodeId>();
  /** Whether this node was told to read its file since the ring was formed. */
  private reloadSeen = false;
  private readonly timeout: Timer;
  private readonly step: Timer;

  constructor(
    private readonly change: KeyChange,
    private readonly ring: RolloverRing,
    timers: Timers,
    private readonly log: Logger,
  ) {
    this.timeout = timers.timer(() => this.stopWaiting());
    this.step = timers.timer(() => this.proceed());
  }

  get underway(): boolean {
    return this.stage !== 'none';
  }

  /** All members are told to read their files. Later reports are about the keys in these files. */
  reloading(): void {
    this.reloadSeen = true;
    this.forget();
  }

  /** This node has read its file. */
  reloaded(): void {
    if (this.change.pending) this.enter('understands');
    // The file has the old key again.
    else if (this.stage === 'understands') this.end();
    else this.announce();
    this.proceed();
  }

  receive(phase: number, from: NodeId): void {
    if (phase === Phase.understands && !this.reloadSeen && !this.underway) {
      // Without the new key, this node would lose contact as soon as the others use it.
      this.reloadSeen = true;
      this.ring.readAgain();
    }
    this.understanding.add(from);
    if (phase === Phase.uses) this.using.add(from);
    // Messages of the old ring are delivered just before the new one is announced, and that may have other members. So
    // this step waits for the next turn of the event loop.
    this.step.start(0);
  }

  /** Forgets the reports of members that have left. New members do not know about the change yet. */
  ringChanged(): void {
    this.reloadSeen = false;
    const members = this.ring.members();
    for (const said of [this.understanding, this.using])
      for (const node of said) if (!members.includes(node)) said.delete(node);
    if (!this.underway) return;
    this.timeout.start(STEP_TIMEOUT_MS);
    this.announce();
  }

  /** Takes the next step if all conditions are met. Call it also when it has become known which members wait. */
  proceed(): void {
    if (this.stage === 'understands' && this.mayUse()) this.use();
    if (this.stage === 'uses' && this.missing(this.using).length === 0) this.finish();
  }

  private mayUse(): boolean {
    if (this.using.size > 0) return true;
    const waiting = this.ring.waitingMembers();
    if (waiting === undefined) return false;
    const mixed = this.ring.members().some((node) => !waiting.includes(node));
    return mixed || this.missing(this.understanding).length === 0;
  }

  private use(): void {
    this.change.use();
    if (this.ring.encrypts()) this.log.info('this node now encrypts with the new key');
    else this.log.info('this node now uses the new settings, and sends its packets unencrypted');
    this.enter('uses');
  }

  private finish(): void {
    this.change.finish();
    this.log.info('key rotation is complete: the old key is refused from now on');
    this.end();
  }

  /** Takes the next step although some members have not reported in time. */
  private stopWaiting(): void {
    const said = this.stage === 'understands' ? this.understanding : this.using;
    // If even this node's own report was not delivered, the ring itself is not stable yet.
    if (!said.has(this.ring.nodeId) || this.ring.waitingMembers() === undefined)
      return this.timeout.start(STEP_TIMEOUT_MS);
    const nodes = this.missing(said).join(', ');
    if (this.stage === 'understands') {
      this.log.warn(
        `node ${nodes} has not confirmed the new key, and will lose contact if it does not have it`,
      );
      this.use();
    } else {
      this.log.info(`node ${nodes} has not confirmed that it uses the new key`);
      this.finish();
    }
    this.proceed();
  }

  private enter(stage: 'understands' | 'uses'): void {
    this.stage = stage;
    this.timeout.start(STEP_TIMEOUT_MS);
    this.announce();
  }

  private announce(): void {
    if (this.stage !== 'none') this.ring.report(Phase[this.stage]);
  }

  private end(): void {
    this.stage = 'none';
    this.timeout.stop();
    this.forget();
  }

  private missing(said: ReadonlySet<NodeId>): readonly NodeId[] {
    return this.ring.members().filter((node) => !said.has(node));
  }

  private forget(): void {
    this.understanding.clear();
    this.using.clear();
  }
}
