import type { Client } from '@coterie/sdk';

export type Responder = Pick<Client, 'respond'>;

/** The answer to one write. It goes out when all earlier ones have. */
class Reply implements Responder {
  response: Parameters<Client['respond']> | undefined;
  next: Reply | undefined;
  /** The write that went to the ring after this one. */
  nextSent: Reply | undefined;

  constructor(private readonly replies: WriteReplies) {}

  respond(...response: unknown[]): void {
    this.response = response as Parameters<Client['respond']>;
    this.replies.flush();
  }
}

/**
 * Answers the writes of one program in their order, so that it can pipeline them. Otherwise a refusal, or a write to a
 * table in memory, would overtake one that waits for the disks.
 */
export class WriteReplies {
  /** Each list begins behind its first item, which is done. */
  private answered = new Reply(this);
  private latest = this.answered;
  private delivered = this.answered;
  private latestSent = this.answered;

  constructor(private readonly client: Responder) {}

  /** Adds the responder of the write that has just arrived. */
  add(): Responder {
    return (this.latest = this.latest.next = new Reply(this));
  }

  /** That write has gone to the ring. */
  sent(): void {
    this.latestSent = this.latestSent.nextSent = this.latest;
  }

  /** Returns the responder of the write that is being delivered. The ring keeps the order of a sender's messages. */
  nextDelivered(): Responder | undefined {
    const reply = this.delivered.nextSent;
    if (reply !== undefined) this.delivered = reply;
    return reply;
  }

  flush(): void {
    for (let reply = this.answered.next; reply?.response !== undefined; reply = this.answered.next) {
      // Or a long run of refusals would stay in memory behind the last write that was delivered.
      this.answered.next = undefined;
      this.answered = reply;
      this.client.respond(...reply.response);
    }
  }
}
