import {
  ConfigurationFile,
  CsError,
  Database,
  inject,
  Logger,
  type NodeId,
  type Protection,
  type ReloadReport,
  Timers,
  type Token,
} from '@coterie/sdk';
import { ChangeRound, truncatedReport } from '@coterie/sdk/host';
import { FileComparison } from './file-comparison.js';
import { findOutliers } from './protection.js';
import type { NodeReport } from './reload-wire.js';

export interface ReloadMessages {
  check(round: number): void;
  verdict(asker: NodeId, round: number, report: ReloadReport): void;
}

/** Gets the result of a reload for the program that has asked. OK means that it has taken effect on this node. */
export type Done = (error: CsError, nodes: readonly NodeReport[], files?: FileComparison) => void;

interface Change {
  readonly nodes: NodeReport[];
  readonly protections: Map<NodeId, Protection>;
  readonly files: FileComparison;
  readonly done: Done;
}

/** The change of keys on this node. */
export interface KeyWatch {
  readonly underway: boolean;
  /** Called when {@link ClusterReload.participants} is known. */
  proceed(): void;
}

/** The time in milliseconds in which the nodes have to read their files. */
const CHECK_TIMEOUT_MS = 10_000;

/**
 * A reload of the whole cluster in two phases. First each node reads its file and reports what it would change. Only if
 * there are no errors, all nodes are told to apply their files. corosync nodes have only the second phase.
 */
export class ClusterReload {
  /** The nodes that take part in the first phase; undefined while the ring is being synchronised. */
  participants: readonly NodeId[] | undefined;
  keys: KeyWatch | undefined;
  messages!: ReloadMessages;
  /** Sends corosync's message that makes all nodes apply their files. */
  announce!: () => void;
  private readonly round: ChangeRound<Change, 'check' | 'synchronise' | 'apply', ReloadReport>;

  constructor(
    @inject(ConfigurationFile, { optional: true }) private readonly file: ConfigurationFile | undefined,
    @inject(Timers) timers: Timers,
    @inject(Logger) private readonly log: Logger,
    @inject(Database, { optional: true }) private readonly database?: Pick<Database, 'get'>,
  ) {
    this.round = new ChangeRound(timers, () => {
      log.error(
        `the reload was cancelled: node ${this.round.missing.join(', ')} has not checked its file in time`,
      );
      this.end(CsError.TIMEOUT);
    });
  }

  /** Starts a reload. `done` is called once. */
  begin(done: Done): void {
    if (this.file === undefined) return done(CsError.NOT_SUPPORTED, []);
    if (this.round.change !== undefined || this.participants === undefined || this.keys?.underway)
      return done(CsError.TRY_AGAIN, []);
    this.ask(this.participants, done);
  }

  /** Reports to node `asker` what this node's file would change. The challenge is the same for all nodes. */
  async check(asker: NodeId, round: number, challenge: string): Promise<void> {
    const report = this.keys?.underway
      ? failed('the last key rotation is still in progress: try again in a few seconds')
      : await this.read((file) => file.check(challenge));
    this.messages.verdict(asker, round, truncatedReport(report));
  }

  verdict(from: NodeId, round: number, report: ReloadReport): void {
    const { change: own } = this.round;
    const progress = this.round.record(round, 'check', from, report);
    if (own === undefined || progress === 'ignored') return;
    const { protection, changed, warnings, errors } = report;
    own.nodes.push({ node: from, changed, warnings, errors });
    own.files.add(from, report);
    if (protection !== undefined) own.protections.set(from, protection);
    if (!report.unlisted) this.cancelled(from, errors);
    if (progress !== 'complete') return;
    own.nodes.sort((a, b) => a.node - b.node);
    for (const [at, each] of own.nodes.entries()) {
      if (own.files.removed.includes(each.node)) own.nodes[at] = { ...each, errors: [] };
      else if (own.files.unlisted.includes(each.node)) this.cancelled(each.node, each.errors);
    }
    this.compare(own);
    if (own.nodes.some(({ errors }) => errors.length > 0)) return this.end(CsError.INVALID_PARAM);
    for (const line of own.files.differences) this.log.warn(`the files of the nodes differ: ${line}`);
    // All nodes will apply their files, however long that takes. A timeout would say that nothing has changed.
    this.round.enter('apply');
    this.announce();
  }

  /** Applies this node's file, as all nodes do now. @param mine whether this node has started the reload */
  async apply(mine: boolean): Promise<void> {
    const { errors, unlisted } = await this.read((file) => file.reload());
    const { change, phase } = this.round;
    if (!mine || change === undefined || phase !== 'apply') return;
    const isRemoved = unlisted === true && change.files.removed.length > 0;
    this.end(errors.length > 0 && !isRemoved ? CsError.INVALID_PARAM : CsError.OK);
  }

  /** Suspends the first phase, because its nodes may have left before they reported, and new nodes were not asked. */
  ringChanged(): void {
    this.participants = undefined;
    if (this.round.phase === 'check') this.round.enter('synchronise');
  }

  /** Ends a reload that the change of the ring has suspended. */
  abandon(): void {
    if (this.round.phase === 'synchronise') this.end(CsError.TRY_AGAIN);
  }

  synchronised(participants: readonly NodeId[]): void {
    this.participants = participants;
    this.keys?.proceed();
    if (this.round.phase !== 'synchronise') return;
    this.log.info('the ring has changed during a reload, so the nodes check their files again');
    this.ask(participants, this.round.change!.done);
  }

  private ask(nodes: readonly NodeId[], done: Done): void {
    // If a node has just failed, nobody can answer before the next ring.
    const [token = 0, consensus = 0] = ['token', 'consensus'].map((name) =>
      Number(this.database?.get(`runtime.config.totem.${name}`)?.value ?? 0),
    );
    this.round.begin({ nodes: [], protections: new Map(), files: new FileComparison(), done });
    this.round.enter('check', { nodes, timeoutMs: CHECK_TIMEOUT_MS + token + consensus });
    this.messages.check(this.round.number);
  }

  private cancelled(node: NodeId, errors: readonly string[]): void {
    for (const error of errors) this.log.error(`the reload was cancelled: on node ${node} ${error}`);
  }

  /**
   * If the keys of the files differ, adds an error to the report of each node that could no longer talk to the others.
   */
  private compare({ nodes, protections }: Change): void {
    for (const [outlier, error] of findOutliers(protections)) {
      this.log.error(`the reload was cancelled: ${error}`);
      const at = nodes.findIndex(({ node }) => node === outlier);
      const report = nodes[at];
      if (report !== undefined) nodes[at] = { ...report, errors: [...report.errors, error] };
    }
  }

  private async read(how: (file: ConfigurationFile) => Promise<ReloadReport>): Promise<ReloadReport> {
    if (this.file === undefined) return failed('this node cannot read its file again');
    try {
      return await how(this.file);
    } catch (error) {
      return failed(String(error));
    }
  }

  private end(error: CsError): void {
    const { change } = this.round;
    this.round.end();
    change?.done(error, change.nodes, error === CsError.OK ? change.files : undefined);
  }
}

export const Reload = Symbol.for('@coterie/engine-cfg/ClusterReload@1') as Token<ClusterReload>;

/** Why a reload has not taken effect, in one line. */
export function refusalOf(error: CsError, nodes: readonly NodeReport[]): string {
  const first = nodes.find(({ errors }) => errors.length > 0);
  if (first !== undefined) return `on node ${first.node} ${first.errors[0]}`;
  if (error === CsError.TRY_AGAIN) return 'another reload is in progress, or the ring is changing';
  if (error === CsError.TIMEOUT) return 'a node has not checked its file in time';
  return 'this node cannot apply its file';
}

function failed(why: string): ReloadReport {
  return { changed: [], warnings: [], errors: [why] };
}
