import {
  listedNodes,
  type AgreedSettings,
  type Cluster,
  type NodeId,
  type Outbox,
  type Timer,
  type Timers,
  type Votes,
} from '@coterie/sdk';
import { normalised } from './conf-text.js';
import type { Peers } from './peers.js';
import { quorumRisk, voterRisk } from './quorum-risk.js';
import type { Replica, Verdict } from './replica.js';
import { restartRisks, truncationRisk } from './restart-risk.js';
import { stamped, versionOf } from './stamp.js';
import {
  AdminMessage,
  Cancel,
  LONGEST,
  Proposal,
  type ApplyAnswer,
  type ApplyOptions,
  type Vote,
} from './wire.js';

/** Milliseconds for each phase. */
const TIMEOUT = 15_000;
const UNCHANGED = 'Nothing has changed.';

/** Undefined: nothing has changed, and the program should try again. */
type Done = (answer: ApplyAnswer | undefined) => void;

interface Round {
  /** As it was given, without the new version and stamp. */
  readonly file: string;
  readonly proposal: Proposal;
  readonly options: ApplyOptions;
  readonly done: Done;
  readonly verdicts: Map<NodeId, Verdict>;
  phase: 'local' | 'voting' | 'committed';
  waiting: Set<NodeId>;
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
 * The two-phase commit of an apply, on the node that a program has asked. No member blocks if this node fails: a change of
 * the ring cancels the first phase, and a member that misses the second one catches up from any that has not.
 */
export class Coordinator {
  private round: Round | undefined;
  private rounds = 0;
  private readonly timer: Timer;

  constructor(private readonly ports: CoordinatorPorts) {
    this.timer = ports.timers.timer(() => this.timedOut());
  }

  async begin(given: string, options: ApplyOptions, done: Done): Promise<void> {
    const file = normalised(given);
    const { cluster, peers, replica, outbox } = this.ports;
    if (this.round !== undefined || cluster.synchronising || replica.installing) return done(undefined);
    const [own, next] = [versionOf(file), peers.highestVersion + 1n];
    const text = stamped(file, { version: `${own > next ? own : next}`, ring: cluster.view.ring.sequence });
    const proposal = { round: ++this.rounds, text, overrideOwner: options.overrideOwner ?? false };
    const waiting = new Set(cluster.view.members);
    const round: Round = {
      file,
      proposal,
      options,
      done,
      verdicts: new Map(),
      phase: 'local',
      waiting,
      absent: [],
    };
    this.round = round;
    const obstacles = this.obstacles(file, options);
    if (obstacles.length > 0) return this.end(obstacles);
    this.timer.start(TIMEOUT);
    // A text with a new key must not get onto a ring that may be unencrypted.
    const { errors } = await replica.check(proposal);
    if (this.round !== round) return;
    if (errors.length > 0) return this.end(errors.map((error) => `node ${cluster.nodeId}: ${error}`));
    round.phase = 'voting';
    outbox.send(AdminMessage.propose, Proposal, proposal);
  }

  voted(from: NodeId, vote: Vote): void {
    const round = this.count('voting', from, vote);
    if (round === undefined) return;
    const failures = errorsOf(round);
    if (failures.length > 0) return this.end(failures);
    const verdicts = [...round.verdicts.values()];
    const settings = verdicts.find((each) => each.settings !== undefined)?.settings;
    if (settings === undefined) return this.end(['the new nodelist has none of the running nodes']);
    const listed = listedNodes(settings);
    const strangers = listed.filter((node) => round.verdicts.get(node)?.unlisted);
    if (strangers.length > 0) return this.end([`${named(strangers)} would not find itself in the nodelist`]);
    round.absent = listed.filter((node) => !round.verdicts.has(node));
    if (verdicts.every(({ same }) => same)) {
      for (const [node, verdict] of round.verdicts) round.verdicts.set(node, { ...verdict, changed: [] });
      return this.end([], versionOf(this.ports.replica.text));
    }
    const risks = round.options.force ? [] : this.risks(round, settings);
    if (risks.length > 0) return this.end(risks.map((risk) => `${risk} (--force overrides this)`));
    if (round.options.dryRun) return this.end([]);
    round.phase = 'committed';
    // The others cut a removed node off, so its confirmation may never arrive.
    round.waiting = new Set(listed.filter((node) => round.verdicts.has(node)));
    if (!listed.includes(this.ports.cluster.nodeId)) round.waiting = new Set([this.ports.cluster.nodeId]);
    this.timer.start(TIMEOUT);
    this.ports.outbox.send(AdminMessage.install, Proposal, round.proposal);
  }

  installed(from: NodeId, vote: Vote): void {
    const round = this.count('committed', from, vote);
    if (round !== undefined) this.end(errorsOf(round));
  }

  ringChanged(members: readonly NodeId[]): void {
    const { round } = this;
    if (round === undefined) return;
    if (round.phase === 'committed') {
      for (const node of [...round.waiting].filter((each) => !members.includes(each)))
        this.lost(round, node, 'it left the ring before it confirmed the installation');
      return;
    }
    this.round = undefined;
    this.timer.stop();
    round.done(undefined);
  }

  private timedOut(): void {
    const { round } = this;
    if (round === undefined) return;
    const silent = round.phase === 'local' ? [this.ports.cluster.nodeId] : [...round.waiting];
    this.end([...errorsOf(round), `no answer from ${named(silent)} within ${TIMEOUT / 1000} s`]);
  }

  private lost({ proposal }: Round, node: NodeId, why: string): void {
    const coordinator = this.ports.cluster.nodeId;
    this.installed(node, { coordinator, round: proposal.round, changed: [], warnings: [], errors: [why] });
  }

  /** Notes a node's answer. Returns the round if it was the last one. */
  private count(phase: Round['phase'], from: NodeId, vote: Vote): Round | undefined {
    const { round } = this;
    if (round?.phase !== phase || vote.coordinator !== this.ports.cluster.nodeId) return undefined;
    if (vote.round !== round.proposal.round || !round.waiting.delete(from)) return undefined;
    round.verdicts.set(from, vote);
    return round.waiting.size === 0 ? round : undefined;
  }

  private obstacles(file: string, { base }: ApplyOptions): string[] {
    const { peers, replica } = this.ports;
    if (Buffer.byteLength(file) > LONGEST) return [`the file has more than ${LONGEST / 1024} KiB`];
    if (base !== undefined && base !== replica.text) return [`${replica.file.path} has changed meanwhile`];
    return peers.foreign.map(
      (node) =>
        `node ${node} runs corosync, or Coterie without the plugin @coterie/engine-admin: edit the file on every node, and run "coterie reload"`,
    );
  }

  private risks({ file, absent }: Round, settings: AgreedSettings): string[] {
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

  private end(failures: readonly string[], version?: bigint): void {
    const { round } = this;
    if (round === undefined) return;
    this.round = undefined;
    this.timer.stop();
    if (round.phase === 'voting') this.ports.outbox.send(AdminMessage.cancel, Cancel, round.proposal);
    const applied = round.phase === 'committed';
    const outcome = applied
      ? 'The change is committed. A node that has missed it catches up when it joins the ring again.'
      : UNCHANGED;
    round.done({
      applied,
      version: `${version ?? versionOf(round.proposal.text)}`,
      nodes: [...round.verdicts]
        .sort(([a], [b]) => a - b)
        .map(([node, { changed, warnings, errors }]) => ({ node, changed, warnings, errors })),
      absent: round.absent,
      failures: failures.length > 0 ? [...failures, outcome] : [],
    });
  }
}

function errorsOf({ verdicts }: Round): string[] {
  return [...verdicts]
    .sort(([a], [b]) => a - b)
    .flatMap(([node, { errors }]) => errors.map((error) => `node ${node}: ${error}`));
}

function named(nodes: readonly NodeId[]): string {
  return `node${nodes.length > 1 ? 's' : ''} ${nodes.join(', ')}`;
}
