import { value, type Database } from '@coterie/sdk';
import type { ClusterState } from './cluster-state.js';
import type { RunningEngine } from './running-engine.js';

const NO = value.string('no');

/** Calls `act` when a client sets `key` to anything but "no", and resets the key (force_gather_notify_fn in main.c). */
export function onDemand(database: Database, key: string, act: () => void): void {
  database.set(key, NO);
  database.track(key, false, ({ value: set }) => {
    if (set?.value === NO.value) return;
    database.set(key, NO);
    act();
  });
}

/** Shows whether replicated state is ready (`runtime.state.*`), and takes the order to force it on. */
export class StateKeys {
  private engines: readonly RunningEngine[] = [];
  private readonly forced = new Set<() => void>();
  private discards = 0;

  constructor(
    private readonly database: Database,
    private readonly state: ClusterState,
  ) {}

  watch(engines: readonly RunningEngine[]): void {
    this.engines = engines;
    this.state.onSet(() => this.update());
    onDemand(this.database, 'runtime.force_state', () => {
      for (const listener of [...this.forced]) listener();
    });
    this.update();
  }

  /** Returns the function that removes the listener. */
  onForce(listener: () => void): () => void {
    this.forced.add(listener);
    return () => this.forced.delete(listener);
  }

  discarded(engine: string, why: string): void {
    // The number makes each event a change of the key.
    this.show('runtime.state.discarded', `${++this.discards}: ${engine}: ${why}`);
  }

  update(): void {
    const { database, state, engines } = this;
    const ofRing = whyRingNotReady(state);
    const reasons = ofRing === undefined ? engines.flatMap(whyNotReady) : [ofRing];
    const codes = engines.flatMap(({ participation: { suspended, verdict } }) =>
      ofRing === undefined && suspended === undefined ? (verdict?.code ?? []) : [],
    );
    this.show('runtime.state.code', codes[0] ?? '');
    this.show('runtime.state.waiting', reasons.join('; '));
    database.set('runtime.state.ready', value.u8(Number(reasons.length === 0)));
    for (const { identity, participation } of engines)
      this.show(`runtime.services.${identity.name}.voters`, participation.verdict?.voters.join(' ') ?? '');
  }

  private show(key: string, text: string): void {
    if (text === '') this.database.delete(key);
    else this.database.set(key, value.string(text));
  }
}

function whyRingNotReady({ synchronising, open, foundQuorate }: ClusterState): string | undefined {
  if (synchronising || !open) return 'the members are synchronising';
  return foundQuorate ? undefined : 'this part of the cluster has no quorum';
}

/** A suspended engine does not count: waiting does not help it, and the others work. */
export function whyNotReady({ identity: { name }, participation }: RunningEngine): readonly string[] {
  const { suspended, verdict, backlog } = participation;
  if (suspended !== undefined) return [];
  if (verdict !== undefined && verdict.kind !== 'writable') return [`${name} ${verdict.reason}`];
  return backlog === undefined ? [] : [`${name} still gets its state from the other members`];
}
