import { backOff, type Nodes } from './nodes.js';
import { sleep, withController } from './portable.js';
import { REFUSED, STREAMS, USER_CHANGED } from './protocol.js';
import { randomId } from './random-id.js';
import { RemoteError, isTransient, isUnauthorised, unreachable } from './remote-error.js';
import { SILENCE_MS, UPLOAD_CHARS_PER_MS, errorIn, type ServerEvent } from './server-events.js';
import type { Subscription } from './subscription.js';
import type { UserBinding } from './user-binding.js';
import { UserGate } from './user-gate.js';

/** The maximum size of one request. A larger subscription has a request of its own. */
const MAX_CHANGE_CHARS = 200_000;
const MAX_ADDED = 500;
/** Behind a load balancer, a change may reach the stream's node only after some attempts. */
const MAX_MISSES = 16;
const MISS_PAUSE_MS = 10;

/** Where a stream is. */
export interface StreamAddress {
  readonly url: string;
  readonly id: string;
}

/** The stream exists, but requests do not reach its node. */
export class Unroutable extends Error {}

interface Sent {
  readonly subscription: Subscription;
  isAnswered: boolean;
}

/** The subscriptions of a client on one stream. It sends their changes, one request at a time. */
export class Attachment {
  readonly client: string = randomId();
  private readonly unsent: Set<Subscription>;
  private readonly sent = new Map<number, Sent>();
  private readonly numbers = new Map<Subscription, number>();
  private removed: number[] = [];
  private last = 0;
  private address: StreamAddress | undefined;
  private isFlushing = false;
  readonly gate = new UserGate(() => this.isSameUser());
  /** The refusals of credentials in a row, and when the last one came. */
  private refusals = { count: 0, at: -Infinity, isDue: false };

  /** @param session it is aborted, with the reason, when the attachment has to be replaced */
  constructor(
    private readonly nodes: Nodes,
    subscriptions: Iterable<Subscription>,
    private readonly binding: UserBinding,
    private readonly session: AbortController,
  ) {
    this.unsent = new Set(subscriptions);
  }

  add(subscription: Subscription): void {
    this.unsent.add(subscription);
    void this.flush();
  }

  remove(subscription: Subscription): void {
    this.unsent.delete(subscription);
    const number = this.forget(subscription);
    if (number === undefined) return;
    this.removed.push(number);
    void this.flush();
  }

  /** The stream is open. */
  attach(address: StreamAddress): void {
    this.address = address;
    void this.flush();
  }

  /** The body of the next request, and the subscriptions that it adds. */
  takeChange(): { readonly body: string; readonly added: readonly Subscription[] } {
    const added: Subscription[] = [];
    const additions: string[] = [];
    let chars = 0;
    for (const subscription of this.unsent) {
      chars += subscription.text.length;
      if (added.length === MAX_ADDED || (added.length > 0 && chars > MAX_CHANGE_CHARS)) break;
      added.push(subscription);
      additions.push(`[${this.number(subscription)},${subscription.text},${subscription.isSuspect}]`);
    }
    const remove = JSON.stringify(this.removed.splice(0, 10 * MAX_ADDED));
    return { body: `{"client":"${this.client}","add":[${additions.join()}],"remove":${remove}}`, added };
  }

  /** Takes an event of the stream, and ignores those of other clients. */
  receive(event: ServerEvent): void {
    const [client, number] = event.id.split('.');
    // An idle stream has to notice a change of the user too.
    if (event.kind === 'heartbeat') return this.gate.pass(() => undefined);
    if (client !== this.client) return;
    this.gate.pass(() => {
      const sent = this.sent.get(Number(number));
      if (sent === undefined) return;
      if (event.kind === 'error') this.failed(sent, errorIn(event));
      else this.deliver(sent, event);
    });
  }

  /** The stream has broken. */
  suspectUnanswered(): void {
    for (const { subscription } of this.sent.values()) subscription.suspect();
  }

  /** Removes all subscriptions of another client, whose page is gone. */
  async evict(client: string): Promise<void> {
    await this.post(JSON.stringify({ client, add: [], remove: 'all' })).catch(() => undefined);
  }

  /** Otherwise it aborts the session. */
  private async isSameUser(): Promise<boolean> {
    const { session } = this;
    try {
      const isKnown = this.binding.isSame(await this.nodes.currentCredential(session.signal));
      if (!isKnown && this.address !== undefined)
        await this.send(JSON.stringify({ client: this.client, add: [], remove: [] }));
      return true;
    } catch (error) {
      session.abort(error);
      return false;
    }
  }

  private deliver(sent: Sent, event: ServerEvent): void {
    const isFirst = !sent.isAnswered;
    sent.isAnswered = true;
    sent.subscription.receive(event, isFirst);
  }

  private failed({ subscription }: Sent, error: RemoteError): void {
    if (endsSession(error)) return this.session.abort(error);
    // The client may have a newer credential. If it has not, the request is refused.
    if (isUnauthorised(error)) {
      this.refusals.isDue = true;
      this.forget(subscription);
      return this.add(subscription);
    }
    this.forget(subscription);
    subscription.inbox.end(error);
  }

  private number(subscription: Subscription): number {
    this.unsent.delete(subscription);
    this.numbers.set(subscription, ++this.last);
    this.sent.set(this.last, { subscription, isAnswered: false });
    return this.last;
  }

  private forget(subscription: Subscription): number | undefined {
    const number = this.numbers.get(subscription);
    if (number === undefined) return undefined;
    this.sent.delete(number);
    this.numbers.delete(subscription);
    return number;
  }

  private async flush(): Promise<void> {
    const { address, session } = this;
    if (address === undefined || this.isFlushing) return;
    this.isFlushing = true;
    // The changes of this turn share a request.
    await Promise.resolve();
    await this.pauseAfterRefusal();
    while (this.unsent.size + this.removed.length > 0 && !session.signal.aborted) {
      const { body, added } = this.takeChange();
      await this.post(body).catch((error: unknown) => {
        if (!(error instanceof RemoteError) || endsSession(error)) return session.abort(error);
        for (const subscription of added) {
          this.forget(subscription);
          subscription.inbox.end(error);
        }
      });
      await this.pauseAfterRefusal();
    }
    this.isFlushing = false;
  }

  /** A node may accept a credential and revoke it at once, again and again. */
  private async pauseAfterRefusal(): Promise<void> {
    const { count, at, isDue } = this.refusals;
    if (!isDue) return;
    const earlier = performance.now() - at > 2 * SILENCE_MS ? 0 : count;
    if (earlier > 0) await backOff(earlier, this.session.signal);
    this.refusals = { count: earlier + 1, at: performance.now(), isDue: false };
  }

  /** @throws RemoteError or Unroutable */
  private async post(body: string): Promise<void> {
    for (let misses = 0; misses < MAX_MISSES; misses++) {
      if (await this.send(body)) return;
      await sleep(MISS_PAUSE_MS * Math.random(), this.session.signal);
    }
    throw new Unroutable();
  }

  /** Returns false if the request has reached a node without the stream. @throws RemoteError */
  private send(body: string): Promise<boolean> {
    const { url, id } = this.address!;
    return withController(this.session.signal, async (controller) => {
      const timeoutMs = SILENCE_MS + body.length / UPLOAD_CHARS_PER_MS;
      const timer = setTimeout(() => controller.abort(new Error('it has not answered')), timeoutMs);
      try {
        const response = await this.nodes.request(
          url,
          `${STREAMS}/${id}`,
          body,
          {},
          this.binding,
          controller.signal,
        );
        return (await response.text()) === 'true';
      } catch (thrown) {
        const error = unreachable(url, thrown);
        // A load balancer may choose a node that does not serve the engine yet.
        if (error.code === REFUSED && Reflect.get(error, 'statusCode') === 404) return false;
        throw error;
      } finally {
        clearTimeout(timer);
      }
    });
  }
}

/** Whether the error concerns the stream, and not single subscriptions. */
export function endsSession(error: RemoteError): boolean {
  return isTransient(error) || error.code === USER_CHANGED;
}
