import { isNetmtuAutomatic, netmtuRange, withNetmtu, type Configuration } from '@coterie/config';
import { CoterieError, type Timers } from '@coterie/sdk';
import { transportContext } from './transport-context.js';
import { START_TIMEOUT, within } from '../plugins/load.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';

/**
 * If the file has `netmtu: auto`, asks the transport for its largest datagram. A transport that cannot tell gets the
 * default.
 * @throws CoterieError if the transport fails to find out, or returns an impossible size
 */
export async function settleNetmtu(
  configuration: Configuration,
  plugins: readonly LoadedPlugin[],
  timers: Timers,
): Promise<Configuration> {
  if (!isNetmtuAutomatic(configuration)) return configuration;
  const { transport, totem } = configuration;
  const type = plugins.map(({ plugin }) => plugin.transports[transport]).find((each) => each !== undefined);
  const asked = type?.largestDatagram?.(transportContext(configuration));
  const what = `asking ${transport} for its largest datagram`;
  const found = asked && (await within(START_TIMEOUT, timers, what, asked));
  return withNetmtu(configuration, found === undefined ? totem.netmtu : checked(found, configuration));
}

/** @throws CoterieError if this is no size, or one that leaves no room for messages */
function checked(found: unknown, { transport, capabilities }: Configuration): number {
  const { min, max } = netmtuRange(capabilities);
  if (Number.isInteger(found) && (found as number) >= min) return Math.min(found as number, max);
  throw new CoterieError(
    'COTERIE_E_PLUGIN_NETMTU',
    `${transport} says that its largest datagram has ${String(found)} bytes; it must be ${min} or more`,
  );
}
