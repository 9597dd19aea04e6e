import {
  isNetmtuAutomatic,
  netmtuRange,
  transportContext,
  withNetmtu,
  type Configuration,
} from '@coterie/config';
import { CoterieError, type Timers } from '@coterie/contract';
import { START_TIMEOUT, within } from '../plugins/load.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';

/**
 * Resolves `netmtu: auto` by asking the transport for its largest datagram. The default applies if the transport cannot
 * determine it.
 * @throws CoterieError if the transport's probe fails, or returns an impossible size
 */
export async function settleNetmtu(
  configuration: Configuration,
  plugins: readonly LoadedPlugin[],
  timers: Timers,
): Promise<Configuration> {
  if (!isNetmtuAutomatic(configuration)) return configuration;
  const { transport, totem, capabilities } = configuration;
  const type = plugins.map(({ plugin }) => plugin.transports[transport]).find((each) => each !== undefined);
  const asked = type?.largestDatagram?.(transportContext(configuration));
  const what = `asking ${transport} for its largest datagram`;
  const found = asked && (await within(START_TIMEOUT, timers, what, asked));
  if (found === undefined) return withNetmtu(configuration, totem.netmtu);
  const { min, max } = netmtuRange(capabilities);
  if (Number.isInteger(found) && found >= min) return withNetmtu(configuration, Math.min(found, max));
  throw new CoterieError(
    'COTERIE_E_PLUGIN_NETMTU',
    `${transport} says that its largest datagram has ${String(found)} bytes; it must be ${min} or more`,
  );
}
