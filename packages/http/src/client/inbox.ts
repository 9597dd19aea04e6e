import { RemoteError } from './remote-error.js';
import { fromTypedJson } from './typed-json.js';

type Step = IteratorResult<unknown, undefined>;

const MAX_UNREAD_EVENTS = 8192;

/** Between a stream and the `for await` that reads it. */
export class Inbox implements AsyncIterableIterator<unknown, undefined> {
  private unread: string[] = [];
  private lastRead: string | undefined;
  private isLatestOnly = false;
  private ending: { reason: unknown } | undefined;
  private readonly readers: (() => void)[] = [];

  constructor(private readonly left: () => void) {}

  /** For an event. */
  add(text: string): void {
    if (this.unread.push(text) > MAX_UNREAD_EVENTS)
      this.end(
        new RemoteError('COTERIE_E_CLIENT_OVERFLOW', `${MAX_UNREAD_EVENTS} events wait to be read`, false),
      );
    this.wake();
  }

  /** For a result: only the latest counts, and only if it differs. */
  replace(text: string): void {
    this.isLatestOnly = true;
    this.unread = text === this.lastRead ? [] : [text];
    this.wake();
  }

  end(reason?: unknown): void {
    if (this.isLatestOnly) this.unread = [];
    this.ending ??= { reason };
    this.left();
    this.wake();
  }

  async next(): Promise<Step> {
    while (this.unread.length === 0 && this.ending === undefined)
      await new Promise<void>((wake) => this.readers.push(wake));
    if (this.unread.length > 0)
      return { done: false, value: fromTypedJson((this.lastRead = this.unread.shift()!)) };
    const { reason } = this.ending!;
    this.ending = { reason: undefined };
    if (reason !== undefined) throw reason as Error;
    return { done: true, value: undefined };
  }

  return(): Promise<Step> {
    this.unread = [];
    this.end();
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  private wake(): void {
    for (const wake of this.readers.splice(0)) wake();
  }
}
