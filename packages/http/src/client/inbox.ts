import { AsyncQueue, fromTypedJson, LatestValue } from './portable.js';
import { RemoteError } from './remote-error.js';

const MAX_UNREAD_EVENTS = 8192;

/** Between a stream and the `for await` that reads it. */
export interface Inbox extends AsyncIterableIterator<unknown, undefined> {
  receive(json: string): void;
  end(reason?: unknown): void;
  return(): Promise<IteratorResult<unknown, undefined>>;
}

export class EventInbox extends AsyncQueue<unknown> implements Inbox {
  receive(json: string): void {
    this.push(json);
    if (this.length <= MAX_UNREAD_EVENTS) return;
    const message = `${MAX_UNREAD_EVENTS} events wait to be read`;
    this.end(new RemoteError('COTERIE_E_CLIENT_OVERFLOW', message, false));
  }

  /** Events wait as text, so a malformed one fails its loop and not the stream. */
  override async next(): Promise<IteratorResult<unknown, undefined>> {
    const step = await super.next();
    return step.done ? step : { done: false, value: fromTypedJson(step.value as string) };
  }
}

export class ResultInbox extends LatestValue<unknown> implements Inbox {
  receive(json: string): void {
    this.set(json, () => fromTypedJson(json));
  }
}
