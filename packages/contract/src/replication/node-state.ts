import type { NodeId } from '../ring.js';
import type { Head } from './durable-format.js';
import type { EpochDecision } from './epoch-decision.js';
import type { HardState } from './epoch-file.js';
import {
  Origin,
  compareEpochs,
  sameHistory,
  type EpochConfig,
  type EpochId,
  type StateVersion,
} from './epoch.js';
import { assertNotEarlier } from './invariants.js';
import { EMPTY_LOG, RingLog, unknownLog } from './log-summary.js';
import { NON_VOTER_FLAGS, NonVoterCopies } from './non-voter-copies.js';
import { Flag, flagsOf, has, historyOf, type Report } from './report.js';

/**
 * A node's voting role. A `recovered` voter knows its epochs only from its file. A `delegated` node has given its vote
 * to another member.
 */
export type Role = 'learner' | 'recovered' | 'voter' | 'delegated';

const PERSISTENT = Flag.votes | Flag.used | Flag.durable | Flag.excluded | NON_VOTER_FLAGS;

/** What a node carries over when it rejoins under another id. */
export type Knowledge = Pick<NodeState, 'config' | 'version' | 'used' | 'formerId' | 'lastEpoch'>;

/**
 * What one node knows about the history of an engine's state, from ring to ring. Only its methods change it. See
 * {@link Flag} for the booleans.
 */
export class NodeState {
  role: Role = 'learner';
  /** The id under which this process voted as a spare. It is cleared once another process may have got that vote. */
  formerId: NodeId | undefined;
  config: EpochConfig | undefined;
  /** The number of the last epoch of which this process was a member, or 0. */
  lastEpoch = 0;
  /** The version and log of this node's complete state. They stay unchanged while the node receives another state. */
  version: StateVersion | undefined;
  log = new RingLog(EMPTY_LOG);
  /** The epoch of the state in this node's store. */
  stored: EpochId | undefined;
  used = false;
  durable = false;
  damaged = false;
  excluded = false;
  readonly nonVoters = new NonVoterCopies();

  /** @param ephemeral whether rings may start without waiting for this state */
  constructor(private readonly ephemeral: boolean) {}

  get votes(): boolean {
    return this.role === 'voter' || this.role === 'recovered';
  }

  get flags(): number {
    const { role, votes, durable, damaged, excluded } = this;
    const stored = sameHistory(this.stored, (this.config ?? this.version)?.id);
    const own = flagsOf({
      ...{ votes, durable, damaged, excluded, stored },
      used: this.used && !this.ephemeral,
      uninterrupted: role === 'voter',
      delegates: role === 'delegated',
      tookPart: this.lastEpoch === this.config?.id.epoch,
      moved: this.formerId !== undefined,
      restored: stored && this.stored!.epoch === 0,
    });
    return own | this.nonVoters.flags;
  }

  get hardState(): HardState | undefined {
    const { config, stored } = this;
    return config && { config, stored, flags: this.flags & PERSISTENT };
  }

  recover(state: HardState): void {
    ({ config: this.config, stored: this.stored } = state);
    this.role = has(state, Flag.votes) ? 'recovered' : 'learner';
    this.used = has(state, Flag.used);
    this.durable = has(state, Flag.durable);
    this.excluded = has(state, Flag.excluded);
    this.nonVoters.recover(state.config.id, state.flags);
  }

  import({ config, version, used, formerId, lastEpoch }: Knowledge): void {
    Object.assign(this, { config, version, used, formerId, lastEpoch });
  }

  /** Records that this node has a ring's complete state. */
  adopt(version: StateVersion | undefined, log: RingLog): void {
    this.version = version;
    this.log = log;
    this.damaged &&= version === undefined;
  }

  /**
   * Records a write to the state.
   * @param durable whether the write is acknowledged and stored
   */
  wrote(durable: boolean): void {
    this.used = true;
    this.durable ||= durable;
  }

  delegate(): void {
    this.role = 'delegated';
  }

  loseVote(): void {
    if (this.votes) this.role = 'learner';
    this.formerId = undefined;
  }

  setExcluded(excluded: boolean): void {
    this.excluded = excluded;
  }

  /** Whether a store with this head is older than this node's last recorded commit. */
  isRolledBack(head: Head | undefined): boolean {
    const { stored } = this;
    if (stored === undefined || !this.durable) return false;
    return head === undefined || (sameHistory(head.id, stored) && compareEpochs(head.id, stored) < 0);
  }

  /**
   * Demotes this node to a learner after its store has lost commits: it may have been part of the majority that had a
   * write.
   */
  lostCommits(): void {
    this.role = 'learner';
    this.stored = undefined;
    this.damaged = this.durable = true;
  }

  loaded(head: Head): void {
    const { id, position, partial, log = unknownLog(id.epoch + 1) } = head;
    this.version = { id, position, origin: partial === 0 ? Origin.disk : Origin.partialDisk };
    this.log = new RingLog(log);
    this.committed(head);
  }

  committed({ id, log }: Head): void {
    this.stored = id;
    if (log?.lastWrite.index !== 0) this.used = this.durable = true;
  }

  /** Adopts a ring's configuration, and this node's role in it. */
  follow(decision: EpochDecision, me: NodeId): void {
    const { config, version, voting, writable } = decision;
    if (config === undefined) return;
    if (decision.isChecked) assertNotEarlier(config.id, this.config?.id, 'its hard state');
    // A ring without a state may have picked the wrong history, and only this node may know who has the right one.
    if (version === undefined && this.config !== undefined && !sameHistory(this.config.id, config.id)) return;
    const { formerId = 0 } = this;
    const isReplaced = decision.reason !== undefined && decision.reports.has(formerId);
    if (decision.moved.get(formerId) !== me || isReplaced) this.formerId = undefined;
    this.config = config;
    if (decision.reason !== undefined) this.lastEpoch = config.id.epoch;
    if (decision.isChecked) this.nonVoters.follow(decision, me);
    if (this.role === 'delegated') return;
    if (!voting.has(me)) this.role = 'learner';
    else if (this.role !== 'voter') this.role = writable ? 'voter' : 'recovered';
  }

  /**
   * Adopts the members' flags about the ring's state. Once a new epoch begins, the flags about any other state are
   * dropped.
   */
  inherit({ source, reports, reason, round }: EpochDecision): void {
    const knows = ([node, report]: [NodeId, Report]): boolean => {
      const id = historyOf(report);
      return (
        sameHistory(id, source?.id) &&
        (node === round.winner?.node || id!.generation === source!.id.generation)
      );
    };
    const flags = [...reports].filter(knows).reduce((all, [, report]) => all | report.flags, 0);
    const keeps = reason === undefined;
    this.used = has({ flags }, Flag.used) || (keeps && this.used);
    // Until this node has the ring's state, the flag would be mistaken for one about its own state.
    this.durable = keeps ? this.durable : has({ flags }, Flag.durable);
  }
}
