import type { EngineName } from './release.js';
import type { Replica, Site } from './replica.js';

export type Rule = 'holders' | 'lost' | 'unlogged' | 'ready' | 'invariant';

interface Write {
  readonly at: number;
  /** The replicas that have written or read it, and have not been given up since. */
  readonly copies: Set<Replica>;
  /** The replicas that had it when they were given up. */
  readonly givenUp: Set<Replica>;
}

/** The codes with which a node logs that writes are lost, or may be. */
export const LOSS_CODES = /COTERIE_W_STATE_LOST|COTERIE_E_STATE_DISCARDED/;

/** Checks the invariants of deploys from what the programs get. README.md of the campaign states them. */
export class Oracle {
  readonly violations = new Map<Rule, string>();
  readonly counts = { acknowledged: 0, grants: 0, lost: 0 };
  private readonly writes: Record<EngineName, Map<string, Write>> = { ledger: new Map(), added: new Map() };
  private readonly holders = new Set<Replica>();
  private lossLoggedAt = -Infinity;
  /** The latest write that was lost although a running replica had it. */
  private lastLoss: { readonly at: number; readonly message: string } | undefined;

  constructor(private readonly site: Site) {}

  violate(rule: Rule, message: string): void {
    if (this.violations.has(rule)) return;
    this.site.log(`VIOLATION ${rule}: ${message}`);
    this.violations.set(rule, message);
  }

  acknowledged(engine: EngineName, value: string, writer: Replica): void {
    this.counts.acknowledged++;
    this.writes[engine].set(value, {
      at: this.site.world.schedule.now,
      copies: new Set([writer]),
      givenUp: new Set(),
    });
  }

  /** @param began when the read was sent */
  read(engine: EngineName, values: ReadonlySet<string>, reader: Replica, began: number): void {
    const writes = this.writes[engine];
    for (const [value, { at, copies, givenUp }] of writes) {
      if (values.has(value)) copies.add(reader);
      if (values.has(value) || at >= began) continue;
      const keeper = [...copies].find(({ state }) => state !== 'ended')?.name;
      if (keeper !== undefined || this.site.durable)
        this.violate('lost', `${reader.name} lacks ${value} of ${engine}, which ${keeper ?? 'a disk'} had`);
      writes.delete(value);
      // If every replica with the write has ended, as when all are recreated, no node may know that there was a state.
      const survivor = [...givenUp].find(({ state }) => state !== 'ended');
      if (survivor === undefined) continue;
      this.counts.lost++;
      if (at > (this.lastLoss?.at ?? -Infinity))
        this.lastLoss = {
          at,
          message: `${reader.name} lacks ${value} of ${engine}, which ${survivor.name} had`,
        };
    }
  }

  /** Discovery may have given this replica up, and with it the state in its memory. */
  givenUp(replica: Replica): void {
    for (const writes of Object.values(this.writes))
      for (const { copies, givenUp } of writes.values()) if (copies.delete(replica)) givenUp.add(replica);
  }

  logged(line: string): void {
    if (LOSS_CODES.test(line)) this.lossLoggedAt = this.site.world.schedule.now;
  }

  /** Checks that a loss was logged after the last lost write. Call it when the replicas that were cut off have returned. */
  finish(): void {
    const { lastLoss } = this;
    if (lastLoss !== undefined && lastLoss.at > this.lossLoggedAt) this.violate('unlogged', lastLoss.message);
  }

  granted(replica: Replica): void {
    this.counts.grants++;
    replica.log('gets the lock');
    const other = [...this.holders].find((holder) => holder !== replica && holder.state !== 'ended');
    if (other !== undefined) this.violate('holders', `${replica.name} gets the lock of ${other.name}`);
    this.holders.add(replica);
  }

  released(replica: Replica): void {
    this.holders.delete(replica);
  }
}
