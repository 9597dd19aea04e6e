import { value, type Database, type NodeEvent } from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import { MirroredKeys } from './mirrored-keys.js';

const WINDOW_SECONDS = 20;
/** The shares of slow time and of lost pings from which they are shown. */
const MIN_SLOW_SHARE = 0.25;
const MIN_LOSS = 0.05;

/**
 * Shows faults that remove no node: `runtime.ring.slow_percent` is the recent share of the time in which the ring was slow,
 * and `runtime.ring.lost_percent.ID` that of the lost pings to a member.
 */
export class SlowRing {
  private readonly keys: MirroredKeys;
  /** The ring's slow time at each of the last seconds. */
  private samples: readonly number[] = [];

  constructor(
    database: Database,
    private readonly totem: Pick<Totem, 'slowTime' | 'losses'>,
  ) {
    this.keys = new MirroredKeys(database);
  }

  follow(event: NodeEvent): void {
    // The event `links` is the sampling clock: it comes once a second.
    if (event.kind !== 'links') return;
    const { slowTime = 0, losses = [] } = this.totem;
    this.samples = [...this.samples.slice(-WINDOW_SECONDS), slowTime];
    const slow = Math.min(1, (slowTime - this.samples[0]!) / (1000 * WINDOW_SECONDS));
    const shares = new Map(
      losses.filter(([, loss]) => loss >= MIN_LOSS).map(([node, loss]) => [`lost_percent.${node}`, loss]),
    );
    if (slow >= MIN_SLOW_SHARE) shares.set('slow_percent', slow);
    this.keys.show(
      [...shares].map(([key, share]) => [`runtime.ring.${key}`, value.u8(Math.round(100 * share))]),
    );
  }
}
