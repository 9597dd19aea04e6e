import type {
  NodeEvent,
  NodeId,
  Observations,
  ObservedEngine,
  RingStall,
  RingWatcher,
  TokenTrail,
  View,
} from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import { eachCount, type CountSources } from './counts.js';

/** What the executive knows about the cluster. */
export interface NodeState {
  readonly nodeId: NodeId;
  readonly view: View;
  /** Programs may connect. */
  readonly open: boolean;
  readonly synchronising: boolean;
  /** That of the quorum provider. */
  readonly verdict: boolean;
  /** Whether the engines get no quorum yet, whatever the verdict is. */
  readonly isWithheld?: boolean;
  readonly stall: RingStall | undefined;
}

export interface ObservationSources extends CountSources {
  readonly totem: Pick<Totem, 'counters' | 'state' | 'tokenTrail'>;
  readonly state: NodeState;
  readonly owners?: { readonly unready: readonly string[] };
  readonly clientRouter: Pick<Observations, 'disconnected'> & { observed(): readonly ObservedEngine[] };
}

/** Shows a node to those who observe it, and passes its events on. Without a watcher, a token costs nothing. */
export class NodeObservations implements Observations {
  stalls = 0;
  private watchers: readonly RingWatcher[] = [];
  private listeners: readonly ((event: NodeEvent) => void)[] = [];

  /** @param sources is asked after the node was built */
  constructor(private readonly sources: () => ObservationSources) {}

  get state(): string {
    return this.sources().totem.state;
  }

  get view(): View {
    return this.sources().state.view;
  }

  get synchronised(): boolean {
    const { open, synchronising } = this.sources().state;
    return open && !synchronising;
  }

  get quorate(): boolean {
    return this.sources().state.verdict;
  }

  get ringStall(): RingStall | undefined {
    return this.sources().state.stall;
  }

  get engines(): readonly ObservedEngine[] {
    return this.sources().clientRouter.observed();
  }

  get unready(): readonly string[] {
    const { owners, state } = this.sources();
    const reasons = owners?.unready ?? [];
    return state.isWithheld && state.verdict
      ? ['the ring waits for the lease of an absent node to end', ...reasons]
      : reasons;
  }

  get disconnected(): Observations['disconnected'] {
    return this.sources().clientRouter.disconnected;
  }

  counts(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    eachCount(this.sources(), (key, count) => counts.set(key, count));
    return counts;
  }

  tokenTrail(): TokenTrail {
    return this.sources().totem.tokenTrail();
  }

  follow(listener: (event: NodeEvent) => void): () => void {
    this.listeners = [...this.listeners, listener];
    return () => (this.listeners = this.listeners.filter((other) => other !== listener));
  }

  watch(watcher: RingWatcher): () => void {
    this.watchers = [...this.watchers, watcher];
    return () => (this.watchers = this.watchers.filter((other) => other !== watcher));
  }

  tokenForwarded(): void {
    for (const watcher of this.watchers) watcher.tokenForwarded();
  }

  delaySampled(intervalMs: number, delayMs: number): void {
    for (const watcher of this.watchers) watcher.delaySampled?.(intervalMs, delayMs);
  }

  emit(event: NodeEvent): void {
    if (event.kind === 'stall') this.stalls++;
    for (const listener of this.listeners) listener(event);
    if (event.kind !== 'state') return;
    for (const watcher of this.watchers) watcher.stateChanged(event.state, event.why, event.code);
  }

  synchronisationEnded(): void {
    for (const watcher of this.watchers) watcher.synchronisationEnded();
  }
}
