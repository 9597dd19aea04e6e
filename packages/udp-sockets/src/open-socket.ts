import { CoterieError, type Logger } from '@coterie/sdk';
import { afterCompanion } from './companion.js';
import { DgramSocket } from './dgram-socket.js';
import { withZone } from './local-address.js';
import { type Addon, loadAddon, NativeSocket } from './native-socket.js';
import type { OpenSocket } from './socket.js';

function addonOrReason(): Addon | Error {
  try {
    return loadAddon();
  } catch (error) {
    return error as Error;
  }
}

/**
 * Chooses native sockets if the addon loads, else those of node:dgram. The environment variable
 * `COTERIE_UDP_SOCKETS` (`native` or `dgram`) overrides this.
 */
export function chooseSockets(wanted: string | undefined, log: Logger): OpenSocket {
  const open = afterCompanion(chooseKind(wanted, log));
  return async (options) => {
    const address = withZone(options.bind.address);
    if (address === undefined) throw Object.assign(new Error('no such address'), { code: 'EADDRNOTAVAIL' });
    return open({ ...options, bind: { ...options.bind, address } });
  };
}

function chooseKind(wanted: string | undefined, log: Logger): OpenSocket {
  if (wanted !== undefined && wanted !== 'native' && wanted !== 'dgram') {
    throw new CoterieError(
      'COTERIE_E_UDP_SOCKETS',
      `COTERIE_UDP_SOCKETS is "${wanted}": it may be "native" or "dgram"`,
    );
  }
  if (wanted === 'dgram') return DgramSocket.open;
  const found = addonOrReason();
  if (!(found instanceof Error)) return NativeSocket.opener(found);
  if (wanted === 'native') {
    throw new CoterieError('COTERIE_E_UDP_SOCKETS', `COTERIE_UDP_SOCKETS is "native", but ${found.message}`, {
      cause: found,
    });
  }
  // Only on Linux can the user fix this.
  log[process.platform === 'linux' ? 'warn' : 'info'](
    `COTERIE_W_NATIVE_PART: packets are sent unbatched through node:dgram, which is slower and cannot set ip_dscp: ${found.message}`,
  );
  return DgramSocket.open;
}

/** Explains to the administrator why a socket could not be opened. */
export function explainOpenError(cause: unknown, address: string, port: number): CoterieError {
  if (cause instanceof CoterieError) return cause;
  const code = (cause as NodeJS.ErrnoException).code;
  const place = address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
  if (code === 'EADDRINUSE') {
    return new CoterieError('COTERIE_E_UDP_PORT', `UDP port ${place} is already in use`, { cause });
  }
  if (code === 'EADDRNOTAVAIL' || code === 'ENODEV') {
    return new CoterieError('COTERIE_E_UDP_ADDRESS', `${address} is not an address of this machine`, {
      cause,
    });
  }
  return new CoterieError('COTERIE_E_UDP_BIND', `UDP socket ${place}: ${(cause as Error).message}`, {
    cause,
  });
}
