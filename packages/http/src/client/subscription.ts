import type { CallOptions } from '@coterie/sdk/define';
import type { Inbox } from './inbox.js';
import type { Topic } from './protocol.js';
import { serialised } from './remote-error.js';
import type { ServerEvent } from './server-events.js';

/** A live query or a listener of a client. It outlasts the streams that carry it. */
export class Subscription {
  /** What a shared stream gets of it. */
  readonly text: string;
  /** Whether a node has stopped answering before its first result. */
  isSuspect = false;
  wasAnswered = false;

  /** @throws RemoteError COTERIE_E_CALL_INVALID */
  constructor(
    private readonly topic: Topic,
    auth: CallOptions['auth'],
    readonly inbox: Inbox,
    private readonly hooks: { answered(): void; resync(): void },
  ) {
    const name = 'event' in topic ? topic.event : topic.query;
    this.text = serialised(name, { ...topic, ...(auth && { auth }) });
  }

  /** @param isFirst true for its first event since it was sent */
  receive({ kind, data }: ServerEvent, isFirst: boolean): void {
    const isListener = 'event' in this.topic;
    if (isListener && (kind === 'resync' || (isFirst && this.wasAnswered))) this.hooks.resync();
    if (!this.wasAnswered) this.hooks.answered();
    this.wasAnswered = true;
    this.isSuspect = false;
    if (kind === '') this.inbox.receive(data);
  }

  /** The node that had it has stopped answering. */
  suspect(): void {
    this.isSuspect = !this.wasAnswered;
  }
}
