import type { GatherReason, ObservedEngine, Observations, RingStall, RingWatcher, View } from '@coterie/sdk';
import type { Totem } from '@coterie/totem';
import type { ClusterState } from '../engines/cluster-state.js';
import type { LocalClientRouter } from '../routing/client-router.js';
import { eachCount, type CountSources } from './counts.js';
import type { StallDetector } from './stall-detector.js';

export interface ObservationSources extends CountSources {
  readonly totem: Pick<Totem, 'counters' | 'state'>;
  readonly state: ClusterState;
  readonly clientRouter: Pick<LocalClientRouter, 'observed' | 'disconnected'>;
  readonly stalls: Pick<StallDetector, 'count'>;
}

/** Shows a node to plugins that observe it. Without a watcher, it costs the ring nothing. */
export class NodeObservations implements Observations, RingWatcher {
  private watchers: readonly RingWatcher[] = [];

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

  get stalls(): number {
    return this.sources().stalls.count;
  }

  get disconnected(): Observations['disconnected'] {
    return this.sources().clientRouter.disconnected;
  }

  counts(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    eachCount(this.sources(), (key, count) => counts.set(key, count));
    return counts;
  }

  watch(watcher: RingWatcher): () => void {
    this.watchers = [...this.watchers, watcher];
    return () => (this.watchers = this.watchers.filter((other) => other !== watcher));
  }

  tokenForwarded(): void {
    for (const watcher of this.watchers) watcher.tokenForwarded();
  }

  stateChanged(state: string, reason: string, code?: GatherReason): void {
    for (const watcher of this.watchers) watcher.stateChanged(state, reason, code);
  }

  synchronisationEnded(): void {
    for (const watcher of this.watchers) watcher.synchronisationEnded();
  }
}
