import { AgreedTime, Outbox, SafeDelivery, Sessions, Stability, type EngineIdentity } from '@coterie/sdk';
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
export interface Instance extends EngineOffer {
  readonly identity: EngineIdentity;
  readonly cluster: EngineCluster;
  readonly participation: Participation;
  readonly guard: Guard;
  /** The engine gets its state later than the others, or has it now. */
  incomplete(is: boolean): void;
}

/** The ports of one instance that follow the ring. Those with messages of their own are not for corosync's services. */
export function ringPorts(instance: Instance): { ports: Ports; followers: readonly RingFollower[] } {
  const { identity, cluster, participation, guard, timers, stable } = instance;
  const outbox = new EngineOutbox(cluster, participation, instance.outboxes);
  const stability = new EngineStability(stable, cluster, guard, () => cluster.agreement?.durability.keeper);
  const ports = new Map<symbol, unknown>([
    [Outbox, outbox],
    [Stability, stability],
    [SafeDelivery, new EngineSafeDelivery(cluster, stable, instance.totem, guard)],
  ]);
  if (identity.service < FIRST_FOREIGN_SERVICE) return { ports, followers: [outbox, stability] };
  const sessions = new EngineSessions(cluster, outbox, guard, instance.random);
  const time = new EngineTime(cluster, outbox, guard, instance.clock, timers);
  ports.set(Sessions, sessions);
  ports.set(AgreedTime, time);
  const custody = custodyOf(instance, stability);
  const durability = new EngineDurability(instance, time);
  const followers = [outbox, stability, sessions, time, durability, ...(custody ? [custody] : [])];
  const audit = identity.service < FIRST_FREE_SERVICE ? undefined : auditOf(instance);
  cluster.agreement = new EngineAgreement(instance, followers, time, durability, custody, audit);
  return { ports, followers };
}

function auditOf({ identity, guard, timers, counters, database }: Instance): EngineAudit {
  const divergences = counters.at(`stats.${identity.name}.divergences`);
  const show = (how: string | undefined) => describeBug(database, identity, 'diverged', how);
  return new EngineAudit(guard, timers, divergences, show);
}

/** Undefined without a quorum provider: every ring accepts writes then. */
function custodyOf(instance: Instance, stability: EngineStability): EngineCustody | undefined {
  const { cluster, guard, database, stateKeys, clientRouter } = instance;
  if (database.get('quorum.provider') === undefined) return undefined;
  return new EngineCustody(instance, () => {
    cluster.judged((call) => guard.runLocal('a listener of quorum', call, undefined));
    stability.judged();
    stateKeys.update();
    clientRouter.resume();
  });
}
