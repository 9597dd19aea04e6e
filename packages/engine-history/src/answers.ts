import type { Infer, NodeId, Outbox } from '@coterie/sdk';
import type { LocalLines } from './local-lines.js';
import { Answer, HistoryMessage, type Question } from './wire.js';

/** Bytes of a page: the ring carries it in one or two turns of the token. */
const PAGE = 16 * 1024;

/** Answers the other nodes, one after the other. */
export class Answers {
  /** By node, what it has asked last: a node waits for one page at a time. */
  private readonly asked = new Map<NodeId, Infer<typeof Question>>();
  private reading = false;

  constructor(
    private readonly outbox: Outbox,
    private readonly localLines: LocalLines,
  ) {}

  to(asker: NodeId, question: Infer<typeof Question>): void {
    this.asked.set(asker, question);
    if (!this.reading) void this.work();
  }

  private async work(): Promise<void> {
    this.reading = true;
    for (const [asker, { number, query }] of this.asked) {
      this.asked.delete(asker);
      const { error, lines } = await this.localLines.read(query, PAGE);
      this.outbox.send(HistoryMessage.answer, Answer, { asker, number, error, lines });
    }
    this.reading = false;
  }
}
