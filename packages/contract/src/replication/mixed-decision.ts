import type { NodeId } from '../ring.js';
import { represented } from './delegation.js';
import { EpochDecision, type StartReason } from './epoch-decision.js';
import {
  BEFORE_EPOCHS,
  Origin,
  best,
  compareConfigs,
  type EpochConfig,
  type EpochId,
  type StateVersion,
} from './epoch.js';
import { most, mostVoters } from './majority.js';
import { Flag, has, longestList } from './report.js';

/**
 * The rules for a ring in which a member runs the engine without epochs. That happens while a rolling restart adds or
 * removes the quorum provider or the engine's `merge`. Each member without a report votes as a quorum device does.
 * Members of all releases must reach the same decision, so nothing here may change.
 */
export class MixedDecision extends EpochDecision {
  protected override get lastMembers(): readonly NodeId[] {
    return this.config?.members ?? [];
  }

  override get isChecked(): boolean {
    return false;
  }

  override get withoutEpochs(): boolean {
    return this.round.speakers.some((node) => !this.reports.has(node));
  }

  override get hasWitness(): boolean {
    return this.round.speakers.length < this.round.view.members.length;
  }

  override isMajority(nodes: ReadonlySet<NodeId>): boolean {
    if (this.config === undefined) return false;
    const more = represented(this.config, nodes, this.reports);
    return mostVoters(
      this.config,
      (voter) => nodes.has(voter) || more.includes(voter) || this.isWitness(voter),
    );
  }

  protected override isPresent(node: NodeId): boolean {
    return this.round.view.members.includes(node);
  }

  protected override winningVersion(): StateVersion | undefined {
    const { winner } = this.round;
    if (winner === undefined || this.reports.has(winner.node) || winner.quorateIn === 0)
      return super.winningVersion();
    const configs = this.all.flatMap(({ config }) => config);
    const id = { ...(best(configs, compareConfigs)?.id ?? BEFORE_EPOCHS), epoch: winner.quorateIn };
    return { id, origin: Origin.memory, position: 0 };
  }

  protected override startReason(): StartReason | undefined {
    const { config, version, hasLastEpoch, voting } = this;
    if (this.withoutEpochs) return config === undefined ? 'founded' : 'continued';
    const timedOut = this.all.every((report) => has(report, Flag.timedOut));
    const everybody = this.absent.length === 0;
    const listed = longestList(this.reports);
    const trusted = this.reliesOnProvider(config?.voters ?? listed);
    if (this.some(Flag.damaged) && version === undefined) return undefined;
    if (config === undefined) {
      const enough = trusted || most(listed, (node) => this.isPresent(node));
      return everybody || (timedOut && enough && version === undefined) ? 'founded' : undefined;
    }
    if (everybody) return hasLastEpoch ? 'continued' : 'reset';
    if (!this.isMajority(voting) && !(trusted && voting.size > 0)) return undefined;
    if (hasLastEpoch && (version!.origin !== Origin.partialDisk || timedOut)) return 'continued';
    const gone = trusted && config.members.every((node) => this.isPresent(node));
    return timedOut && (gone || !this.some(Flag.used)) ? 'reset' : undefined;
  }

  protected override firstVoters(listed: readonly NodeId[]): readonly NodeId[] {
    return listed;
  }

  protected override changeVoters({ voters, next }: EpochConfig): void {
    if (next.length > 0) return this.leaveJointConsensus();
    if (this.isSupported(voters)) return;
    const wanted = this.all.find(({ listed }) => this.isSupported(listed));
    if (wanted !== undefined) this.step({ next: wanted.listed });
  }

  protected override forks(reason: StartReason): boolean {
    return reason === 'forced' || reason === 'reset';
  }

  protected override newHistory(): EpochId {
    return this.withoutEpochs ? BEFORE_EPOCHS : super.newHistory();
  }

  private isWitness(node: NodeId): boolean {
    return this.isPresent(node) && !this.reports.has(node);
  }

  /** Whether a majority of `list` is present and configured with exactly this nodelist. */
  private isSupported(list: readonly NodeId[]): boolean {
    const text = list.join();
    const agrees = (node: NodeId): boolean =>
      this.voting.has(node) && this.reports.get(node)!.listed.join() === text;
    return most(list, (node) => this.isWitness(node) || agrees(node));
  }
}
