import {
  CsError,
  type Client,
  type Cluster,
  type NodeId,
  type Outbox,
  type Timer,
  type Timers,
} from '@coterie/sdk';
import type { LocalLines } from './local-lines.js';
import { HistoryMessage, HistoryRequest, Lines, Question, type LinesQuery } from './wire.js';

/** Milliseconds that a node has for a page. */
const PAGE_TIMEOUT_MS = 5000;
/** Bytes of a page for a program of this node. */
const PAGE = 128 * 1024;

interface Asked {
  readonly client: Client;
  readonly query: LinesQuery;
}

/** Gets the lines that programs ask for, one page after the other, so that the ring hardly notices. */
export class Questions {
  private readonly waiting: Asked[] = [];
  private current: Asked | undefined;
  private number = 0;
  private readonly timer: Timer;

  constructor(
    private readonly cluster: Cluster,
    private readonly outbox: Outbox,
    private readonly localLines: LocalLines,
    timers: Timers,
  ) {
    this.timer = timers.timer(() => this.end(CsError.TIMEOUT));
  }

  ask(client: Client, query: LinesQuery): void {
    if (this.current?.client === client || this.waiting.some((asked) => asked.client === client))
      return client.respond(HistoryRequest.lines, CsError.BUSY);
    this.waiting.push({ client, query });
    this.next();
  }

  answered(from: NodeId, number: number, error: CsError, lines: Lines): void {
    if (number === this.number && from === this.current?.query.node) this.end(error, lines);
  }

  /** Nobody waits for a node that has left. */
  ringChanged(): void {
    if (this.current !== undefined && !this.isThere(this.current)) this.end(CsError.NOT_EXIST);
  }

  forget(client: Client): void {
    const place = this.waiting.findIndex((asked) => asked.client === client);
    if (place >= 0) this.waiting.splice(place, 1);
    if (this.current?.client !== client) return;
    this.current = undefined;
    this.timer.stop();
    this.next();
  }

  private next(): void {
    while (this.current === undefined) {
      const asked = this.waiting.shift();
      if (asked === undefined) return;
      if (!this.isThere(asked)) {
        asked.client.respond(HistoryRequest.lines, CsError.NOT_EXIST);
        continue;
      }
      this.current = asked;
      this.number++;
      this.timer.start(PAGE_TIMEOUT_MS);
      void this.send(asked.query, this.number);
    }
  }

  /** What this node has itself does not need a ring. */
  private async send(query: LinesQuery, number: number): Promise<void> {
    const { nodeId } = this.cluster;
    if (query.node !== nodeId) return this.outbox.send(HistoryMessage.question, Question, { number, query });
    const { error, lines } = await this.localLines.read(query, PAGE);
    this.answered(nodeId, number, error, lines);
  }

  private isThere({ query }: Asked): boolean {
    return this.cluster.view.members.includes(query.node);
  }

  private end(error: CsError, lines?: Lines): void {
    const { current } = this;
    this.current = undefined;
    this.timer.stop();
    if (lines !== undefined && error === CsError.OK)
      current?.client.respond(HistoryRequest.lines, CsError.OK, Lines, lines);
    else current?.client.respond(HistoryRequest.lines, error);
    this.next();
  }
}
