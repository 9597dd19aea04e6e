import {
  reportProblem,
  sameRing,
  type Cluster,
  type Database,
  type Infer,
  type Logger,
  type NodeId,
  type Outbox,
  type Timer,
  type Timers,
} from '@coterie/sdk';
import { EntryCollector, piecesOf } from './entry-stream.js';
import { OfferMessage, RecoverMessage, RingMessage } from './ring-messages.js';
import type { MemoryCopy, Tables } from './tables.js';

/** How often a waiting node looks whether the absent nodes have been removed from the nodelist. */
const CHECK_INTERVAL_MS = 1000;

export interface RecoveryPorts {
  readonly cluster: Cluster;
  readonly outbox: Outbox;
  readonly database: Database;
  readonly timers: Timers;
  readonly log: Logger;
  /** Whether this node has the ring's tables, and the ring accepts changes. */
  isWritable(): boolean;
}

/** The progress of the recovery on one ring. */
class Round {
  hasOffered = false;
  readonly offers = new Map<NodeId, number>();
  /** The member that sends its copy, once all have made their offers. */
  source: NodeId | undefined;
  /** Only on the source. */
  pieces: Generator<Uint8Array, Uint8Array> | undefined;
  readonly received = new EntryCollector();
}

/**
 * Brings back the tables in memory after a majority has resumed from its disks without the nodes that still have them.
 *
 * Such a node has to adopt the state of the majority when it returns, but keeps a copy of its tables in memory. Once
 * all nodes are present, each offers the number of the last change in its copy. The one with the latest copy sends it,
 * and all members add those tables when its last piece is delivered. Each new ring begins again.
 */
export class MemoryRecovery {
  private copy: MemoryCopy | undefined;
  private round = new Round();
  /** Whether an operator has declared the absent nodes lost. */
  private isForced = false;
  private readonly timer: Timer;

  constructor(
    private readonly tables: Tables,
    private readonly ports: RecoveryPorts,
  ) {
    this.timer = ports.timers.timer(() => this.advance());
    ports.database.track('runtime.force_state', false, ({ value }) => {
      if (value?.value === 'no' || !tables.lacksTables) return;
      this.isForced = true;
      this.timer.start(0);
    });
  }

  /** Called before complete tables are replaced by those of other members. */
  keepCopy(): void {
    this.copy = this.tables.inMemory() ?? this.copy;
  }

  /** Called when the new tables are known to lack nothing, which frees the memory early. */
  dropCopy(): void {
    this.copy = undefined;
  }

  ringChanged(): void {
    this.round = new Round();
  }

  /** Makes this node's offer if that is due, and otherwise tells the operator what the tables wait for. */
  advance(): void {
    const { cluster, outbox } = this.ports;
    const { round, tables } = this;
    if (!this.ports.isWritable()) return;
    if (!tables.lacksTables && round.offers.size === 0) return this.end();
    const { absent } = this;
    const isDue = absent.length === 0 || this.isForced || round.offers.size > 0;
    this.report(isDue ? [] : absent);
    if (!isDue) return this.timer.start(CHECK_INTERVAL_MS);
    if (round.hasOffered) return;
    round.hasOffered = true;
    outbox.send(RingMessage.offer, OfferMessage, { accepted: cluster.view.ring, last: this.copy?.last ?? 0 });
  }

  offered({ accepted, last }: Infer<typeof OfferMessage>, from: NodeId): void {
    const { view, agreement, nodeId } = this.ports.cluster;
    const { round } = this;
    if (!sameRing(accepted, view.ring) || round.source !== undefined) return;
    round.offers.set(from, last);
    this.advance();
    if (!(agreement?.custody?.speakers ?? view.members).every((node) => round.offers.has(node))) return;
    round.source = [...round.offers].reduce((best, offer) => (offer[1] > best[1] ? offer : best))[0];
    if (round.source !== nodeId) return;
    round.pieces = piecesOf(this.copy?.entries ?? []);
    this.sendPiece();
  }

  /** Returns true if this was the last piece, so that the tables have been added. */
  received({ accepted, isLast, data }: Infer<typeof RecoverMessage>, from: NodeId): boolean {
    const { cluster, log } = this.ports;
    const { round } = this;
    if (!sameRing(accepted, cluster.view.ring) || from !== round.source) return false;
    round.received.add(data);
    if (isLast === 0) {
      this.sendPiece();
      return false;
    }
    const { entries } = round.received;
    this.tables.recover(entries);
    if (entries.length > 0) log.info(`has recovered the tables in memory from node ${from}`);
    else if (this.absent.length > 0)
      cluster.agreement?.custody?.lost('after a force, the tables that were in memory only are gone');
    else log.info('no node has the tables that were in memory only, so they start empty');
    this.round = new Round();
    this.end();
    return true;
  }

  private get absent(): readonly NodeId[] {
    const { nodes = [], view } = this.ports.cluster;
    return nodes.filter((node) => !view.members.includes(node));
  }

  /** Only one piece is in flight, so that the copy does not fill the send queue. */
  private sendPiece(): void {
    const { cluster, outbox } = this.ports;
    const next = this.round.pieces?.next();
    if (next === undefined) return;
    const message = { accepted: cluster.view.ring, isLast: Number(next.done), data: next.value };
    outbox.send(RingMessage.recover, RecoverMessage, message);
  }

  private end(): void {
    this.copy = undefined;
    this.isForced = false;
    this.timer.stop();
    this.report([]);
  }

  private report(absent: readonly NodeId[]): void {
    const nodes = absent.join(' ');
    const problem = {
      what: `The checkpoint tables in memory wait for absent nodes, which may have the only copy: ${nodes}. Until then, programs can open only the existing durable tables.`,
      hint: `Start or reconnect these nodes. If they are lost for good, run "coterie cluster remove ${nodes}", or remove them from the option "members".`,
    };
    reportProblem(
      this.ports.database,
      'checkpoints',
      'tables_in_memory',
      absent.length > 0 ? problem : undefined,
    );
  }
}
