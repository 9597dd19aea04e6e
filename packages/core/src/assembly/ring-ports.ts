import { AgreedTime, Outbox, SafeDelivery, Sessions, Stability } from '@coterie/contract';
import { EngineAgreement } from '../engines/engine-agreement.js';
import { EngineAudit } from '../engines/engine-audit.js';
import { EngineCustody } from '../engines/engine-custody.js';
import { EngineDurability } from '../engines/engine-durability.js';
import { EngineOutbox } from '../engines/engine-outbox.js';
import { EngineSafeDelivery } from '../engines/engine-safe-delivery.js';
import { EngineSessions } from '../engines/engine-sessions.js';
import { EngineStability } from '../engines/engine-stability.js';
import { EngineTime } from '../engines/engine-time.js';
import { EngineTokenHook } from '../engines/engine-token-hook.js';
import type { Instance } from '../engines/instance.js';
import { ProviderRequirement } from '../engines/provider-requirement.js';
import type { RingFollower } from '../engines/ring-follower.js';
import { FIRST_FOREIGN_SERVICE, FIRST_FREE_SERVICE } from '../engines/service-numbers.js';
import type { Ports } from '../plugins/container.js';

/**
 * Creates the ports of an instance that follow the ring. corosync's services do not get those that send messages of
 * their own.
 */
export function ringPorts(instance: Instance): { ports: Ports; followers: readonly RingFollower[] } {
  const { identity, cluster, participation, guard, timers, database } = instance;
  const outbox = new EngineOutbox(cluster, participation, instance.outboxes);
  const stability = new EngineStability(instance);
  const ports = new Map<symbol, unknown>([
    [Outbox, outbox],
    [Stability, stability],
    [SafeDelivery, new EngineSafeDelivery(instance)],
  ]);
  if (identity.service < FIRST_FOREIGN_SERVICE) return { ports, followers: [outbox, stability] };
  const sessions = new EngineSessions(cluster, outbox, guard, instance.random, instance.state);
  const time = new EngineTime(cluster, outbox, guard, instance.clock, timers);
  const hook = new EngineTokenHook(instance);
  ports.set(Outbox, Object.assign(outbox, { atToken: hook.atToken }));
  ports.set(Sessions, sessions);
  ports.set(AgreedTime, time);
  const custody = database.get('quorum.provider') && new EngineCustody(instance, stability);
  const requirement = custody ? undefined : new ProviderRequirement(instance);
  const durability = new EngineDurability(instance, time, stability);
  const followers = [
    outbox,
    hook,
    stability,
    sessions,
    time,
    durability,
    ...(custody ? [custody, custody.recovery] : [requirement!]),
  ];
  const audit = identity.service < FIRST_FREE_SERVICE ? undefined : new EngineAudit(instance);
  cluster.agreement = new EngineAgreement(instance, followers, time, durability, custody, audit, requirement);
  return { ports, followers };
}
