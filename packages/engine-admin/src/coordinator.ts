import type { AgreedSettings, Cluster, NodeId, Outbox, Timers, Votes } from '@coterie/sdk';
import { ChangeRound, listedNodes } from '@coterie/sdk/host';
import { normalised } from './conf-text.js';
import type { Peers } from './peers.js';
import { quorumRisk, voterRisk } from './quorum-risk.js';
import { refused, type Replica, type Verdict } from './replica.js';
import { restartRisks, truncationRisk } from './restart-risk.js';
import { stamped, versionOf } from './stamp.js';
import {
  AdminMessage,
  Cancel,
  MAX_LENGTH,
  Proposal,
  type ApplyAnswer,
  type ApplyOptions,
  type Vote,
} from './wire.js';

const PHASE_TIMEOUT_MS = 15_000;
const UNCHANGED = 'Nothing has changed.';

/** Gets undefined if nothing has changed, and the program should try again. */
type Done = (answer: ApplyAnswer | undefined) => void;

type Phase = 'local' | 'voting' | 'committed';

interface Change {
  /** As it was given, without the new version and stamp. */
  readonly file: string;
  /** As it is installed. */
  readonly text: string;
  readonly options: ApplyOptions;
  readonly done: Done;
  absent: readonly NodeId[];
}

export interface CoordinatorPorts {
  readonly cluster: Cluster;
  readonly outbox: Outbox;
  readonly timers: Timers;
  readonly votes: Votes | undefined;
  readonly peers: Peers;
  readonly replica: Replica;
}

/**
 * The two-phase commit of an apply, on the node that a program has asked. No member blocks if this node fails: a change
 * of the ring cancels the first phase, and a member that misses the second one catches up from any that has not.
 */
export class Coordinator {
  private readonly round: ChangeRound<Change, Phase, Verdict>;

  constructor(private readonly ports: CoordinatorPorts) {
    this.round = new ChangeRound(ports.timers, () => this.timedOut());
  }

  async begin(given: string, options: ApplyOptions, done: Done): Promise<void> {
    const file = normalised(given);
    const { cluster, peers, replica, outbox } = this.ports;
    const { round } = this;
    if (round.change !== undefined || cluster.synchronising || replica.installing) return done(undefined);
    const own = versionOf(file);
    const next = peers.highestVersion + 1n;
    const text = stamped(file, { version: `${own > next ? own : next}`, ring: cluster.view.ring.sequence });
    const change: Change = { file, text, options, done, absent: [] };
    round.begin(change);
    const obstacles = this.obstacles(file, options);
    if (obstacles.length > 0) return this.end(obstacles);
    this.enter('local', [cluster.nodeId]);
    // A text with a new key must not get onto a ring that may be unencrypted.
    const { errors } = await replica.check(this.proposal(change));
    if (round.change !== change) return;
    if (errors.length > 0) return this.end(errors.map((error) => `node ${cluster.nodeId}: ${error}`));
    this.enter('voting', cluster.view.members);
    outbox.send(AdminMessage.propose, Proposal, this.proposal(change));
  }

  voted(from: NodeId, vote: Vote): void {
    const change = this.count('voting', from, vote);
    if (change === undefined) return;
    const { cluster, outbox, replica } = this.ports;
    const { errors, votes } = this.round;
    if (errors.length > 0) return this.end(errors);
    const verdicts = [...votes.values()];
    const settings = verdicts.find((each) => each.settings !== undefined)?.settings;
    if (settings === undefined) return this.end(['the new nodelist has none of the running nodes']);
    const listed = listedNodes(settings);
    const strangers = listed.filter((node) => votes.get(node)?.unlisted);
    if (strangers.length > 0) return this.end([`${named(strangers)} would not find itself in the nodelist`]);
    change.absent = listed.filter((node) => !votes.has(node));
    if (verdicts.every(({ same }) => same)) {
      for (const [node, verdict] of votes) votes.set(node, { ...verdict, changed: [] });
      return this.end([], versionOf(replica.text), votes);
    }
    const risks = change.options.force ? [] : this.risks(change, settings);
    if (risks.length > 0) return this.end(risks.map((risk) => `${risk} (--force overrides this)`));
    if (change.options.dryRun) return this.end([]);
    // The others cut a removed node off, so its confirmation may never arrive.
    const staying = listed.filter((node) => votes.has(node));
    this.enter('committed', listed.includes(cluster.nodeId) ? staying : [cluster.nodeId]);
    outbox.send(AdminMessage.install, Proposal, this.proposal(change));
  }

  installed(from: NodeId, vote: Vote): void {
    if (this.count('committed', from, vote) !== undefined) this.end(this.round.errors);
  }

  /** @param stayed not the members that have restarted meanwhile: they know nothing of the round */
  ringChanged(stayed: readonly NodeId[]): void {
    const { change, phase, missing, number } = this.round;
    if (phase !== 'committed') {
      this.round.end();
      return change?.done(undefined);
    }
    const verdict = refused('it left the ring before it confirmed the installation');
    for (const node of missing.filter((each) => !stayed.includes(each)))
      this.installed(node, { ...verdict, coordinator: this.ports.cluster.nodeId, round: number });
  }

  private enter(phase: Phase, nodes: readonly NodeId[]): void {
    this.round.enter(phase, { nodes, timeoutMs: PHASE_TIMEOUT_MS });
  }

  private proposal({ text, options }: Change): Proposal {
    return { round: this.round.number, text, overrideOwner: options.overrideOwner ?? false };
  }

  private timedOut(): void {
    const { errors, missing } = this.round;
    this.end([...errors, `no answer from ${named(missing)} within ${PHASE_TIMEOUT_MS / 1000} s`]);
  }

  /** Returns the change if this was the last vote of the phase. */
  private count(phase: Phase, from: NodeId, vote: Vote): Change | undefined {
    if (vote.coordinator !== this.ports.cluster.nodeId) return undefined;
    return this.round.record(vote.round, phase, from, vote) === 'complete' ? this.round.change : undefined;
  }

  private obstacles(file: string, { base }: ApplyOptions): string[] {
    const { peers, replica } = this.ports;
    if (Buffer.byteLength(file) > MAX_LENGTH) return [`the file has more than ${MAX_LENGTH / 1024} KiB`];
    if (base !== undefined && base !== replica.text) return [`${replica.file.path} has changed meanwhile`];
    return peers.foreign.map(
      (node) =>
        `node ${node} runs corosync, or Coterie without the plugin @coterie/engine-admin: edit the file on every node, and run "coterie reload"`,
    );
  }

  private risks({ file, absent }: Change, settings: AgreedSettings): string[] {
    const { cluster, votes, replica } = this.ports;
    const cut = truncationRisk(replica.text, file);
    if (cut !== undefined) return [cut];
    const later = restartRisks(
      { text: replica.text, settings: replica.state.inForce },
      { text: file, settings },
    );
    if (later.length > 0) return later;
    if (!cluster.quorate) return ['this ring has no quorum, so other nodes may be changing the file too'];
    const risk = quorumRisk(settings, cluster.view.members, votes?.count()?.device ?? 0);
    if (risk !== undefined) return [risk];
    const handOver = voterRisk(replica.state.inForce, settings, cluster.view.members);
    if (handOver !== undefined) return [handOver];
    if (replica.acceptsOffers) return [];
    const known = listedNodes(replica.state.inForce);
    const down = absent.filter((node) => known.includes(node));
    if (down.length === 0 || listedNodes(settings).every((node) => known.includes(node))) return [];
    return [`a node that is down cannot catch up with a ring that has new nodes: start ${named(down)} first`];
  }

  private end(failures: readonly string[], version?: bigint, votes = this.round.votes): void {
    const { change, phase, number } = this.round;
    if (change === undefined) return;
    this.round.end();
    if (phase === 'voting') this.ports.outbox.send(AdminMessage.cancel, Cancel, { round: number });
    const applied = phase === 'committed';
    const outcome = applied
      ? 'The change is committed. A node that has missed it catches up when it joins the ring again.'
      : UNCHANGED;
    change.done({
      applied,
      version: `${version ?? versionOf(change.text)}`,
      nodes: [...votes].map(([node, { changed, warnings, errors }]) => ({ node, changed, warnings, errors })),
      absent: change.absent,
      failures: failures.length > 0 ? [...failures, outcome] : [],
    });
  }
}

function named(nodes: readonly NodeId[]): string {
  return `node${nodes.length > 1 ? 's' : ''} ${nodes.join(', ')}`;
}
