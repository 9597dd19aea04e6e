import type { Configuration } from '@coterie/config';
import type { Database, Logger } from '@coterie/contract';
import type { TransportKeys } from '@coterie/contract/manifest';

type Values = Readonly<Record<string, unknown>>;

/**
 * Returns the configuration with the transport's keys from the database, where clients may have changed them
 * (totemknet_refresh_config in totemknet.c). A key that needs a restart, or whose value is invalid, keeps its current
 * value.
 */
export function withTransportKeys(
  configuration: Configuration,
  database: Pick<Database, 'get'>,
  log: Logger,
): Configuration {
  const { capabilities, transportSettings } = configuration;
  if (!capabilities.reconfigure) return configuration;
  const read = (keys: TransportKeys | undefined, inForce: Values): Values => {
    const values = { ...inForce };
    for (const [name, schema] of Object.entries(keys ?? {})) {
      // The database has all other keys as text, whatever their type is.
      if (schema['x-restart'] || (schema['x-icmap'] === undefined && schema['type'] !== 'string')) continue;
      const held = database.get(`totem.${name}`)?.value;
      if (held === undefined || (held === 0 && schema['x-zero-is-default'])) values[name] = schema.default;
      else if (fits(held, schema)) values[name] = held;
      else if (held !== configuration.keys.get(`totem.${name}`)?.value)
        log.error(`the change of totem.${name} has no effect: its type or its value is invalid`);
    }
    return values;
  };
  const { declared } = transportSettings;
  return {
    ...configuration,
    transportSettings: {
      ...transportSettings,
      ...(declared && { declared: { ...declared, totem: read(capabilities.totem, declared.totem) } }),
      blockUnlistedIps: database.get('totem.block_unlisted_ips')?.value !== 'no',
    },
  };
}

function fits(held: unknown, schema: Values): boolean {
  const { type, minimum = -Infinity, maximum = Infinity } = schema;
  const choices = (schema['x-supported'] ?? schema['enum']) as readonly unknown[] | undefined;
  if (choices !== undefined) return choices.includes(held);
  if (type === 'string') return typeof held === 'string';
  return Number.isInteger(held) && Number(held) >= Number(minimum) && Number(held) <= Number(maximum);
}
