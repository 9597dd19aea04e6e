import type { IncomingMessage } from 'node:http';
import { changed, isSame } from '../access/grants.js';
import { onBehalfOf, type Principal } from '../access/principal.js';
import type { Addition, StreamChange } from '../client/protocol.js';
import { ANSWERED_REQUEST_BYTES, requestBytes } from '../footprint.js';
import { encodeShared, problemText } from '../output.js';
import type { ServedEngine } from '../served-engine.js';
import type { Usage } from '../usage.js';
import type { EventStream } from './event-streams.js';
import type { Holds } from './holds.js';
import { topicOf } from './stream-change.js';
import { subscribe } from './subscribe.js';

/** One of the clients on a stream. It has a credential of its own, because the tabs of a browser share their stream. */
interface Subscriber {
  readonly client: string;
  readonly principal: Principal;
  releaseGrant?: () => void;
  /** By their numbers, each with the function that cancels it. */
  readonly subscriptions: Map<number, () => void>;
}

/** Carries any number of live queries and listeners in one response. docs/internals/protocol.md has the messages. */
export class SharedStream {
  private readonly subscribers = new Map<string, Subscriber>();

  constructor(
    private readonly stream: EventStream,
    private readonly engine: ServedEngine,
    private readonly usage: Usage,
    private readonly holds: Holds,
  ) {}

  /** To repeat a change is harmless. The client's subscriptions now depend on the credential of this request. */
  change(request: IncomingMessage, principal: Principal, { client, add, remove }: StreamChange): void {
    const earlier = this.subscribers.get(client);
    if (earlier !== undefined) {
      for (const number of remove === 'all' ? [...earlier.subscriptions.keys()] : remove)
        this.cancel(earlier, number);
      if (!isSame(earlier.principal, principal)) this.failAll(earlier, changed());
    }
    const subscriber: Subscriber = this.subscribers.get(client) ?? {
      client,
      principal,
      subscriptions: new Map(),
    };
    for (const addition of add)
      if (!subscriber.subscriptions.has(addition[0])) this.add(subscriber, addition);
    if (subscriber.subscriptions.size === 0) return;
    subscriber.releaseGrant?.();
    this.subscribers.set(client, subscriber);
    try {
      subscriber.releaseGrant = this.hold(request, subscriber);
    } catch (error) {
      this.failAll(subscriber, error);
    }
  }

  close(): void {
    for (const subscriber of this.subscribers.values())
      for (const number of subscriber.subscriptions.keys()) this.cancel(subscriber, number);
  }

  private hold(request: IncomingMessage, subscriber: Subscriber): () => void {
    // The stream is charged for the request that has opened it.
    const bytes = request === this.stream.response.req ? 0 : ANSWERED_REQUEST_BYTES + requestBytes(request);
    return this.holds.hold(request, subscriber.principal, bytes, (reason) =>
      this.failAll(subscriber, reason),
    );
  }

  private add(subscriber: Subscriber, [number, typed, isSuspect]: Addition): void {
    const { stream } = this;
    const id = `id: ${subscriber.client}.${number}`;
    const data = (value: unknown): string => `${id}\ndata: ${encodeShared(stream.response.req, value)}`;
    try {
      const { topic, auth } = topicOf(typed);
      const cancel = subscribe(
        this.engine,
        this.usage,
        onBehalfOf(subscriber.principal, auth),
        topic,
        isSuspect,
        {
          result: (value) => stream.send(data(value), id),
          event: (payload) => stream.send(data(payload)),
          ready: () => stream.send(`event: ready\n${data(null)}`),
          resync: () => stream.send(`event: resync\n${data(null)}`),
          failed: (error) => this.fail(subscriber, number, error),
        },
      );
      subscriber.subscriptions.set(number, cancel);
    } catch (error) {
      this.fail(subscriber, number, error);
    }
  }

  private failAll(subscriber: Subscriber, reason: unknown): void {
    for (const number of subscriber.subscriptions.keys()) this.fail(subscriber, number, reason);
  }

  private fail(subscriber: Subscriber, number: number, reason: unknown): void {
    const [, text] = problemText(this.stream.response.req, reason, subscriber.principal.access !== 'user');
    this.cancel(subscriber, number);
    this.stream.send(`event: error\nid: ${subscriber.client}.${number}\ndata: ${text}`);
  }

  private cancel({ client, subscriptions, releaseGrant }: Subscriber, number: number): void {
    subscriptions.get(number)?.();
    if (!subscriptions.delete(number) || subscriptions.size > 0) return;
    releaseGrant?.();
    this.subscribers.delete(client);
  }
}
