import type { Clock, GatherReason, RingWatcher } from '@coterie/sdk';
import { Durations } from './durations.js';

/** The values of the label `reason`, which are public. */
const LABELS: Readonly<Record<GatherReason, string>> = {
  tokenLost: 'the token was lost',
  join: 'join',
  foreignRing: 'merge',
  foreignMessage: 'foreign message',
  failedToReceive: 'failed to receive',
  interfaceChanged: 'interface change',
  // As in corosync, a ring that the daemon asks for counts as an interface change.
  forced: 'interface change',
  engineRestarted: 'interface change',
  shortenTimeouts: 'interface change',
  timeoutsChanged: 'interface change',
  resynchronise: 'interface change',
  consensusTimeout: 'consensus timeout',
  tokenLostInGather: 'the consensus timeout expired',
  tokenLostInCommit: 'the token was lost in the commit state',
  tokenLostInRecovery: 'the token was lost in the recovery state',
  foreignMessageInGather: 'foreign message in the gather state',
  foreignRingInGather: 'merge in the gather state',
  joinWithNews: 'merge during join',
  joinInCommit: 'join in the commit state',
  joinInRecovery: 'join in the recovery state',
  tooManyToRecover: 'too many messages to recover',
  withdrawal: 'this node holds the ring up',
  cutOff: 'this node does not reach enough nodes for quorum',
  apart: 'two nodes do not reach each other',
};

/**
 * The usual reasons to leave a ring. They begin at 0, because Prometheus does not see a series grow that begins at 1.
 */
const USUAL: readonly GatherReason[] = [
  'tokenLost',
  'join',
  'foreignRing',
  'foreignMessage',
  'failedToReceive',
  'interfaceChanged',
];

/**
 * What the counters of the daemon do not tell: how long the token takes, and why and how long the ring was interrupted.
 */
export class RingRecord implements RingWatcher {
  readonly rotations = new Durations([
    ...[0.00005, 0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01],
    ...[0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10],
  ]);
  readonly interruptions = new Durations([0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50]);
  /** The number of new rings, by the reason for which the node left the one before. */
  readonly changes = new Map<string, number>(USUAL.map((code) => [LABELS[code], 0]));
  /** When the token came last. -1: not yet on this ring. */
  private tokenAt = -1;
  /** Why there is a new ring. Undefined if the ring works. */
  private reason: string | undefined;
  /** When the node stopped work for a new ring. Undefined if the engines work. */
  private interruptedAt: number | undefined;

  /** @param works false: the node has no ring yet */
  constructor(
    private readonly clock: Clock,
    works: boolean,
  ) {
    this.reason = works ? undefined : 'start';
  }

  tokenForwarded(): void {
    const now = this.clock.now();
    if (this.tokenAt >= 0) this.rotations.add(now - this.tokenAt);
    this.tokenAt = now;
  }

  stateChanged(state: string, _: string, code?: GatherReason): void {
    this.tokenAt = -1;
    if (state === 'operational') {
      if (this.reason !== undefined) this.changes.set(this.reason, (this.changes.get(this.reason) ?? 0) + 1);
      this.reason = undefined;
      return;
    }
    if (code !== undefined) this.reason ??= LABELS[code];
    this.interruptedAt ??= this.clock.now();
  }

  synchronisationEnded(): void {
    if (this.interruptedAt !== undefined) this.interruptions.add(this.clock.now() - this.interruptedAt);
    this.interruptedAt = undefined;
  }
}
