import {
  Clients,
  Clock,
  Cluster,
  Counters,
  Logger,
  Outbox,
  ServiceEngine,
  Sessions,
  Stability,
  Storage,
  inject,
  type Injectable,
} from '@coterie/sdk';
import { LocksEngine } from '@coterie/engine-locks';
import { SERVICE } from '@coterie/engine-locks/messages';
import { LockTable, type ClaimListener } from '../../dist/lock-table.js';

interface Planted {
  readonly cluster?: (real: Cluster) => Cluster;
  readonly sessions?: (real: Sessions) => Sessions;
  readonly table?: new (listener: ClaimListener) => LockTable;
}

/** The engine with other ports, or with another table of locks. */
function plant({ cluster, sessions, table = LockTable }: Planted): Injectable<LocksEngine> {
  @ServiceEngine({ name: 'locks', service: SERVICE, onFailure: 'restart' })
  class PlantedEngine extends LocksEngine {
    override readonly table: LockTable = new table(this);

    constructor(
      @inject(Cluster) realCluster: Cluster,
      @inject(Clients) clients: Clients,
      @inject(Sessions) realSessions: Sessions,
      @inject(Outbox) outbox: Outbox,
      @inject(Stability) stability: Stability,
      @inject(Counters) counters: Counters,
      @inject(Clock) clock: Clock,
      @inject(Storage) storage: Storage,
      @inject(Logger) log: Logger,
    ) {
      const ring = cluster?.(realCluster) ?? realCluster;
      super(
        ring,
        clients,
        sessions?.(realSessions) ?? realSessions,
        outbox,
        stability,
        counters,
        clock,
        storage,
        log,
      );
    }
  }
  return PlantedEngine;
}

/** The same object, but with other properties. */
function instead<T extends object>(real: T, others: PropertyDescriptorMap): T {
  return Object.create(real, others) as T;
}

/** Engines with a bug each, which the schedules have to find. */
export const bugs: Readonly<Record<string, Injectable<LocksEngine>>> = {
  'gives locks without quorum': plant({
    cluster: (real) =>
      instead(real, { quorate: { value: true }, onQuorum: { value: () => () => undefined } }),
  }),
  'tells programs before members agree': plant({
    cluster: (real) => {
      // The provider's verdict comes before the members agree, and that of the replication after it.
      const provider = Reflect.get(real, 'state') as Cluster;
      return instead(real, {
        synchronising: { value: false },
        quorate: { get: () => provider.quorate },
        onQuorum: { value: provider.onQuorum.bind(provider) },
      });
    },
  }),
  'forgets to take locks from programs that are gone': plant({
    sessions: (real) => instead(real, { onEnd: { value: () => undefined } }),
  }),
  'keeps its own state when it joins others': plant({
    table: class extends LockTable {
      override restore(): void {}
    },
  }),
  'does not give higher numbers after parts have met': plant({
    table: class extends LockTable {
      override claim(...[claim, ring]: Parameters<LockTable['claim']>): void {
        super.claim(claim, { ...ring, sequence: 0 });
      }
      override renumber(): void {}
    },
  }),
};
