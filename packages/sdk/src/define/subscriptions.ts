import { EventQueue } from '../client/event-queue.js';
import { LiveQueries } from './live/live-queries.js';
import { readValue } from './values.js';

/** Events that wait for a loop which is slow to read them. */
const MAX_UNREAD_EVENTS = 8192;

type Listener = (payload: unknown) => void;

/** The listeners and loops of a client. */
export class Subscriptions {
  /** Called when {@link names} or {@link wantsConnection} may have changed. */
  changed: () => void = () => undefined;
  readonly live = new LiveQueries(() => this.changed());
  private readonly listeners = new Map<string, readonly Listener[]>();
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

  on(name: string, given: Listener): () => void {
    const { listeners } = this;
    const listener: Listener = (payload) => given(payload);
    listeners.set(name, [...(listeners.get(name) ?? []), listener]);
    this.changed();
    return () => {
      const others = listeners.get(name)?.filter((other) => other !== listener) ?? [];
      if (others.length > 0) listeners.set(name, others);
      else listeners.delete(name);
      this.changed();
    };
  }

  onResync(listener: () => void): () => void {
    this.resyncs.add(listener);
    this.changed();
    return () => void this.resyncs.delete(listener);
  }

  loop(name: string): EventQueue<unknown> {
    const left = (): void => {
      this.loops.get(queue)?.();
      this.loops.delete(queue);
    };
    const queue: EventQueue<unknown> = new EventQueue(MAX_UNREAD_EVENTS, { full: () => undefined, left });
    this.loops.set(
      queue,
      this.on(name, (payload) => queue.push(payload)),
    );
    return queue;
  }

  receive(text: string): void {
    for (const line of text.split('\n')) {
      const [name, payload] = readValue(line) as [string, unknown];
      for (const listener of this.listeners.get(name) ?? []) safely(listener, payload);
    }
  }

  resync(): void {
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
    this.changed = changed;
  }
}

/** An error of a listener must not keep events from the others: it is thrown as errors of event handlers are. */
function safely(listener: Listener, payload: unknown): void {
  try {
    listener(payload);
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}
