import type { EngineName } from './release.js';
import type { Replica, Site } from './replica.js';

export type Rule = 'holders' | 'lost' | 'ready' | 'invariant';

interface Write {
  readonly at: number;
  /** The replicas that have written or read it, and have not been given up since. */
  readonly copies: Set<Replica>;
}

/** Checks the invariants of deploys from what the programs get. README.md of the campaign states them. */
export class Oracle {
  readonly violations = new Map<Rule, string>();
  readonly counts = { acknowledged: 0, grants: 0 };
  private readonly writes: Record<EngineName, Map<string, Write>> = { ledger: new Map(), added: new Map() };
  private readonly holders = new Set<Replica>();

  constructor(private readonly site: Site) {}

  violate(rule: Rule, message: string): void {
    if (this.violations.has(rule)) return;
    this.site.log(`VIOLATION ${rule}: ${message}`);
    this.violations.set(rule, message);
  }

  acknowledged(engine: EngineName, value: string, writer: Replica): void {
    this.counts.acknowledged++;
    this.writes[engine].set(value, { at: this.site.world.schedule.now, copies: new Set([writer]) });
  }

  /** @param began when the read was sent */
  read(engine: EngineName, values: ReadonlySet<string>, reader: Replica, began: number): void {
    const writes = this.writes[engine];
    for (const [value, { at, copies }] of writes) {
      if (values.has(value)) copies.add(reader);
      if (values.has(value) || at >= began) continue;
      const keeper = [...copies].find(({ state }) => state !== 'ended')?.name;
      if (keeper !== undefined || this.site.durable)
        this.violate('lost', `${reader.name} lacks ${value} of ${engine}, which ${keeper ?? 'a disk'} had`);
      writes.delete(value);
    }
  }

  /** Discovery may have given this replica up, and with it the state in its memory. */
  givenUp(replica: Replica): void {
    for (const writes of Object.values(this.writes))
      for (const { copies } of writes.values()) copies.delete(replica);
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
