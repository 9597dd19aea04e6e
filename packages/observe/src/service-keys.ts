import { ValueType, value, type Database, type EngineIdentity } from '@coterie/contract';

/** The longest reason that is written to the database: it may quote an error of an engine. */
const MAX_REASON_CHARS = 4096;

/**
 * Writes to the database that an engine runs here, as corosync does: `runtime.services.*`, `internal_configuration.*`.
 */
export function describeService(database: Database, { name, service }: EngineIdentity): void {
  database.set(`runtime.services.${name}.service_id`, { type: ValueType.uint16, value: service });
  database.set(`internal_configuration.service.${service}.name`, value.string(`corosync_${name}`));
  database.set(`internal_configuration.service.${service}.ver`, value.u32(0));
}

/** Writes or deletes `runtime.services.NAME.KIND`. `held` says why an engine cannot serve programs. */
export function describeBug(
  database: Database,
  { name }: EngineIdentity,
  kind: 'held' | 'failure' | 'diverged',
  why: string | undefined,
): void {
  const key = `runtime.services.${name}.${kind}`;
  if (why === undefined) database.delete(key);
  else database.set(key, value.string(why.replaceAll('\0', ' ').slice(0, MAX_REASON_CHARS)));
}
