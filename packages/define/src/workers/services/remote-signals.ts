import type { Packed, PackedSignal } from './packed.js';

/** A signal has aborted. Without a reason it was collected, and never will. */
export interface SignalEnded {
  readonly kind: 'signalEnded';
  readonly id: number;
  readonly reason?: Packed;
}

export interface SignalPorts {
  /** Whether the other process can block to ask for the state of a signal. */
  readonly offersPolling: boolean;
  send(message: SignalEnded): void;
  /** Does not throw. */
  pack(value: unknown): Packed;
  unpack(packed: Packed): unknown;
}

interface Source {
  readonly signal: WeakRef<AbortSignal>;
  readonly listener: () => void;
  readonly poll: () => readonly unknown[];
}

/** Gives each signal a real `AbortSignal` as its mirror in the other process, because `fetch` accepts no proxy. */
export class RemoteSignals {
  private readonly ids = new WeakMap<AbortSignal, number>();
  private readonly sources = new Map<number, Source>();
  private readonly mirrors = new Map<number, AbortController>();
  private readonly collected = new FinalizationRegistry<number>((id) => {
    if (this.sources.delete(id)) this.ports.send({ kind: 'signalEnded', id });
  });
  private lastId = 0;

  constructor(private readonly ports: SignalPorts) {}

  pack(signal: AbortSignal): PackedSignal {
    const { ports } = this;
    const id = this.ids.get(signal) ?? ++this.lastId;
    this.ids.set(signal, id);
    if (signal.aborted) return { as: 'signal', id, reason: ports.pack(signal.reason) };
    const { poll } = this.sources.get(id) ?? this.watch(id, new WeakRef(signal));
    return { as: 'signal', id, ...(ports.offersPolling && { poll: ports.pack(poll) }) };
  }

  unpack({ id, reason, poll }: PackedSignal): AbortSignal {
    const ask = poll && (this.ports.unpack(poll) as Source['poll']);
    const mirror = this.mirrors.get(id) ?? (ask === undefined ? new AbortController() : polling(ask));
    this.mirrors.set(id, mirror);
    if (reason !== undefined) this.receive({ kind: 'signalEnded', id, reason });
    return mirror.signal;
  }

  receive({ id, reason }: SignalEnded): void {
    const mirror = this.mirrors.get(id);
    const unpacked = reason && this.ports.unpack(reason);
    this.mirrors.delete(id);
    if (reason !== undefined) mirror?.abort(unpacked);
  }

  close(reason: Error): void {
    for (const { signal, listener } of this.sources.values())
      signal.deref()?.removeEventListener('abort', listener);
    this.sources.clear();
    for (const mirror of this.mirrors.values()) mirror.abort(reason);
    this.mirrors.clear();
  }

  private watch(id: number, signal: WeakRef<AbortSignal>): Source {
    const reasons: unknown[] = [];
    const listener = (): void => {
      reasons.push(signal.deref()!.reason);
      this.sources.delete(id);
      this.ports.send({ kind: 'signalEnded', id, reason: this.ports.pack(reasons[0]) });
    };
    const source = { signal, listener, poll: () => reasons };
    signal.deref()!.addEventListener('abort', listener, { once: true });
    this.collected.register(signal.deref()!, id);
    this.sources.set(id, source);
    return source;
  }
}

/** An action that computes reads no messages, and must still see that it has lost its lock. */
function polling(poll: Source['poll']): AbortController {
  const controller = new AbortController();
  const { signal } = controller;
  const read = (key: string): unknown => Reflect.get(AbortSignal.prototype, key, signal);
  for (const key of ['aborted', 'reason', 'throwIfAborted'])
    Object.defineProperty(signal, key, {
      get() {
        if (!read('aborted')) for (const reason of poll()) controller.abort(reason);
        return read(key);
      },
    });
  return controller;
}
