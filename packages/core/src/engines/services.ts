import { ValueType, value, type Database, type EngineIdentity } from '@coterie/sdk';
import type { Participation } from './participation.js';
import type { RunningEngine } from './running-engine.js';

/**
 * Writes to the database which engines run here, as corosync does: `runtime.services.*`, `internal_configuration.*`.
 */
export function describeServices(database: Database, engines: readonly RunningEngine[]): void {
  for (const { identity } of engines) {
    const { name, service } = identity;
    database.set(`runtime.services.${name}.service_id`, { type: ValueType.uint16, value: service });
    database.set(`internal_configuration.service.${service}.name`, value.string(`corosync_${name}`));
    database.set(`internal_configuration.service.${service}.ver`, value.u32(0));
  }
}

/** Writes to the database which version of its messages an engine speaks now: `runtime.services.NAME.wire`. */
export function describeWire(database: Database, { name }: EngineIdentity, { wire }: Participation): void {
  const key = `runtime.services.${name}.wire`;
  if (database.get(key)?.value !== wire) database.set(key, value.u32(wire));
}

/** The longest reason that is written to the database: it may quote an error of an engine. */
const LONGEST_REASON = 4096;

/** Writes to the database why an engine cannot serve programs: `runtime.services.NAME.held`. If it can, there is no such key. */
export function describeParticipation(
  database: Database,
  { name }: EngineIdentity,
  { suspended, backlog }: Participation,
): void {
  const why = suspended ?? (backlog && 'it still gets its state from the other members');
  describeBug(database, { name }, 'held', why);
}

/** Writes or deletes `runtime.services.NAME.KIND`. */
export function describeBug(
  database: Database,
  { name }: Pick<EngineIdentity, 'name'>,
  kind: 'held' | 'failure' | 'diverged',
  why: string | undefined,
): void {
  const key = `runtime.services.${name}.${kind}`;
  if (why === undefined) database.delete(key);
  else database.set(key, value.string(why.replaceAll('\0', ' ').slice(0, LONGEST_REASON)));
}
