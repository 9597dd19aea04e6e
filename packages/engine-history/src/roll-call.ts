import {
  CsError,
  type Client,
  type Cluster,
  type NodeId,
  type Outbox,
  type Timer,
  type Timers,
} from '@coterie/sdk';
import { HistoryMessage, HistoryRequest, Nodes, Roll, State } from './wire.js';

/** Milliseconds that the question may wait for a ring, and those that the other nodes then have to answer. */
const RING_TIMEOUT_MS = 10_000;
const ANSWER_TIMEOUT_MS = 2000;

/** Finds out which nodes run this engine: a ring may have corosync nodes, and nodes without this plugin. */
export class RollCall {
  private readonly waiting = new Set<Client>();
  private readonly present = new Set<NodeId>();
  private number = 0;
  private readonly timer: Timer;

  constructor(
    private readonly cluster: Cluster,
    private readonly outbox: Outbox,
    timers: Timers,
  ) {
    this.timer = timers.timer(() => this.finish());
  }

  /** Programs that ask at the same time get the same answer. */
  ask(client: Client): void {
    if (this.waiting.has(client)) return client.respond(HistoryRequest.nodes, CsError.BUSY);
    this.waiting.add(client);
    if (this.timer.running) return;
    this.present.clear();
    this.present.add(this.cluster.nodeId);
    this.number++;
    this.timer.start(RING_TIMEOUT_MS);
    this.outbox.send(HistoryMessage.roll, Roll, { number: this.number });
    this.check();
  }

  /** The question has reached the members. */
  delivered(number: number): void {
    if (this.timer.running && number === this.number) this.timer.start(ANSWER_TIMEOUT_MS);
  }

  heard(from: NodeId, number: number): void {
    if (!this.timer.running || number !== this.number) return;
    this.present.add(from);
    this.check();
  }

  /** The ring may have lost the last one who did not answer. */
  check(): void {
    const { members } = this.cluster.view;
    if (this.timer.running && members.every((node) => this.present.has(node))) this.finish();
  }

  forget(client: Client): void {
    this.waiting.delete(client);
  }

  private finish(): void {
    this.timer.stop();
    const { members } = this.cluster.view;
    const all = new Set([...members, ...(this.cluster.nodes ?? [])]);
    const nodes = [...all]
      .sort((a, b) => a - b)
      .map((node) => ({
        node,
        state: !members.includes(node) ? State.absent : this.present.has(node) ? State.answers : State.silent,
      }));
    for (const client of this.waiting) client.respond(HistoryRequest.nodes, CsError.OK, Nodes, nodes);
    this.waiting.clear();
  }
}
