import {
  AgreedTime,
  Outbox,
  SafeDelivery,
  Sessions,
  Stability,
  type EngineIdentity,
  type Timers,
} from '@coterie/sdk';
import { EngineAgreement } from '../engines/engine-agreement.js';
import type { EngineCluster } from '../engines/engine-cluster.js';
import { EngineAudit } from '../engines/engine-audit.js';
import { EngineCustody } from '../engines/engine-custody.js';
import { EngineDurability } from '../engines/engine-durability.js';
import { EngineOutbox } from '../engines/engine-outbox.js';
import { EngineSafeDelivery } from '../engines/engine-safe-delivery.js';
import { EngineSessions } from '../engines/engine-sessions.js';
import { EngineStability } from '../engines/engine-stability.js';
import { EngineTime } from '../engines/engine-time.js';
import type { Guard } from '../engines/guard.js';
import type { Participation } from '../engines/participation.js';
import type { RingFollower } from '../engines/ring-follower.js';
import { FIRST_FOREIGN_SERVICE, FIRST_FREE_SERVICE } from '../engines/service-numbers.js';
import { describeBug } from '../engines/services.js';
import type { Ports } from '../plugins/container.js';
import type { EngineOffer } from './offer.js';

/** One instance of an engine, as far as it exists before its construction. */
export interface Instance {
  readonly identity: EngineIdentity;
  readonly cluster: EngineCluster;
  readonly participation: Participation;
  readonly guard: Guard;
  readonly timers: Timers;
  readonly offer: EngineOffer;
  /** The engine gets its state later than the others, or has it now. */
  incomplete(is: boolean): void;
}

/** The ports of one instance that follow the ring. Those with messages of their own are not for corosync's services. */
export function ringPorts(instance: Instance): { ports: Ports; followers: readonly RingFollower[] } {
  const { identity, cluster, participation, guard, timers, offer } = instance;
  const outbox = new EngineOutbox(cluster, participation, offer.outboxes);
  const stability = new EngineStability(
    offer.stable,
    cluster,
    guard,
    () => cluster.agreement?.durability.keeper,
  );
  const ports = new Map<symbol, unknown>([
    [Outbox, outbox],
    [Stability, stability],
    [SafeDelivery, new EngineSafeDelivery(cluster, offer.stable, offer.totem, guard)],
  ]);
  if (identity.service < FIRST_FOREIGN_SERVICE) return { ports, followers: [outbox, stability] };
  const sessions = new EngineSessions(cluster, outbox, guard, offer.random);
  const time = new EngineTime(cluster, outbox, guard, offer.clock, timers);
  ports.set(Sessions, sessions);
  ports.set(AgreedTime, time);
  const custody = custodyOf(instance, stability);
  const { stores } = offer;
  const durability = new EngineDurability({
    name: identity.name,
    node: cluster.nodeId,
    guard,
    timers,
    time,
    stores,
  });
  const followers: readonly RingFollower[] = [
    outbox,
    stability,
    sessions,
    time,
    durability,
    ...(custody ? [custody] : []),
  ];
  const deliver = offer.engineRouter.deliverKept.bind(offer.engineRouter);
  const { incomplete } = instance;
  cluster.agreement = new EngineAgreement({
    participation,
    timers,
    followers,
    time,
    custody,
    audit: identity.service < FIRST_FREE_SERVICE ? undefined : auditOf(instance),
    durability,
    deliver,
    incomplete,
  });
  return { ports, followers };
}

function auditOf({ identity, guard, timers, offer }: Instance): EngineAudit {
  const divergences = offer.counters.at(`stats.${identity.name}.divergences`);
  return new EngineAudit(guard, timers, divergences, (how) =>
    describeBug(offer.database, identity, 'diverged', how),
  );
}

/** Undefined without a quorum provider: every ring accepts writes then. */
function custodyOf(instance: Instance, stability: EngineStability): EngineCustody | undefined {
  const { identity, cluster, participation, guard, timers, offer } = instance;
  const { database, stateKeys, clientRouter } = offer;
  if (database.get('quorum.provider') === undefined) return undefined;
  return new EngineCustody({
    ...offer,
    ...{ name: identity.name, participation, guard, timers, keys: stateKeys },
    setting: (name) => {
      const found = Number(database.get(`quorum.${name}`)?.value);
      return Number.isFinite(found) ? found : undefined;
    },
    judged: () => {
      cluster.judged((call) => guard.runLocal('a listener of quorum', call, undefined));
      stability.judged();
      stateKeys.update();
      clientRouter.resume();
    },
  });
}
