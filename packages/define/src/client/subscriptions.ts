import { EventQueue } from '@coterie/contract/client';
import { Admission, MAX_UNREAD_EVENTS } from './admission.js';
import { Audience, type Receiver } from './audience.js';
import { LiveQueries } from './live-queries.js';
import { readValue } from '../wire/values.js';

type Listener = (payload: unknown) => void;

interface Subscription {
  /** Undefined for a program, which gets every event. */
  readonly receiver: Receiver | undefined;
  readonly listener: Listener;
  readonly onError: ((error: Error) => void) | undefined;
}

/** The listeners and loops of a client. */
export class Subscriptions {
  /** Called when {@link names} or {@link wantsConnection} may have changed. */
  changed: () => void = () => undefined;
  readonly live = new LiveQueries(() => this.changed());
  private readonly listeners = new Map<string, Audience<Subscription>>();
  /** The listeners that depend on the guard, each with the function that stops asking it. */
  private readonly guarded = new Map<Subscription, readonly [Admission, () => void]>();
  private nodeHasGuard = false;
  private readonly resyncs = new Set<() => void>();
  private readonly loops = new Map<EventQueue<unknown>, () => void>();

  get names(): string[] {
    return [...this.listeners.keys()];
  }

  get any(): boolean {
    return this.listeners.size + this.live.size > 0;
  }

  get wantsConnection(): boolean {
    return this.any || this.resyncs.size > 0;
  }

  on(
    name: string,
    receiver: Receiver | undefined,
    listener: Listener,
    onError?: (error: Error) => void,
  ): () => void {
    const { listeners } = this;
    const subscription = { receiver, listener, onError };
    if (!listeners.has(name)) listeners.set(name, new Audience());
    listeners.get(name)!.add(subscription);
    this.followGuard(name, subscription);
    this.changed();
    return () => this.remove(name, subscription);
  }

  /** Called with false for each new connection, and with true when its node announces a guard. */
  setNodeHasGuard(hasGuard: boolean): void {
    if (hasGuard === this.nodeHasGuard) return;
    this.nodeHasGuard = hasGuard;
    for (const [name, { all }] of this.listeners)
      for (const subscription of all.keys())
        if (this.needsGuard(subscription)) this.followGuard(name, subscription);
        else this.leaveGuard(subscription);
  }

  onResync(listener: () => void): () => void {
    this.resyncs.add(listener);
    this.changed();
    return () => void this.resyncs.delete(listener);
  }

  loop(name: string, receiver: Receiver | undefined): EventQueue<unknown> {
    const left = (): void => {
      this.loops.get(queue)?.();
      this.loops.delete(queue);
    };
    const queue: EventQueue<unknown> = new EventQueue(MAX_UNREAD_EVENTS, { full: () => undefined, left });
    const refused = (error: Error): void => {
      queue.end(error);
      left();
    };
    this.loops.set(
      queue,
      this.on(name, receiver, (payload) => queue.push(payload), refused),
    );
    return queue;
  }

  receive(text: string): void {
    for (const line of text.split('\n')) {
      const [name, payload] = readValue(line) as [string, unknown];
      for (const subscription of this.listeners.get(name)?.receiversOf(payload) ?? [])
        if (!this.needsGuard(subscription)) safely(subscription.listener, payload);
        else this.guarded.get(subscription)?.[0].offer(payload);
    }
  }

  resync(): void {
    for (const [admission] of this.guarded.values()) admission.dropHeld();
    for (const listener of [...this.resyncs]) safely(listener, undefined);
  }

  /** Ends the loops, with an error if there is a reason. */
  end(reason: Error | undefined): void {
    const { loops, changed } = this;
    this.changed = () => undefined;
    for (const [queue, off] of loops) {
      off();
      queue.end(reason);
    }
    loops.clear();
    this.live.end(reason);
    if (reason !== undefined) this.refuseListeners(reason);
    this.changed = changed;
  }

  private needsGuard({ receiver }: Subscription): boolean {
    return receiver !== undefined && (this.nodeHasGuard || receiver.isGuarded === true);
  }

  private followGuard(name: string, subscription: Subscription): void {
    if (!this.needsGuard(subscription) || this.guarded.has(subscription)) return;
    const admission = new Admission(
      // The listener may remove itself while held events are released.
      (payload) => void (this.guarded.has(subscription) && safely(subscription.listener, payload)),
      (error) => this.refuse(name, subscription, error),
    );
    this.guarded.set(subscription, [
      admission,
      this.live.follow(subscription.receiver!.admission!, admission),
    ]);
  }

  private leaveGuard(subscription: Subscription): void {
    this.guarded.get(subscription)?.[1]();
    this.guarded.delete(subscription);
  }

  /** Removes the listeners that have `onError`. The others stay, for a later connection. */
  private refuseListeners(reason: Error): void {
    for (const [name, { all }] of this.listeners)
      for (const subscription of all.keys())
        if (subscription.onError !== undefined) this.refuse(name, subscription, reason);
  }

  private refuse(name: string, subscription: Subscription, reason: Error): void {
    this.remove(name, subscription);
    // The end of a listener must not be silent, and one user's ban must not end the program.
    const { onError = (error: Error): void => process.emitWarning(error) } = subscription;
    queueMicrotask(() => onError(reason));
  }

  private remove(name: string, subscription: Subscription): void {
    this.leaveGuard(subscription);
    const audience = this.listeners.get(name);
    audience?.delete(subscription);
    if (audience?.all.size === 0) this.listeners.delete(name);
    this.changed();
  }
}

/** A listener's error must not keep the event from other listeners, so it is rethrown as an uncaught exception. */
function safely(listener: Listener, payload: unknown): void {
  try {
    listener(payload);
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}
