import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type ListenOptions, type Server } from 'node:net';
import { CoterieError } from '@coterie/sdk';

/** The first port of development clusters, which must not disturb a real one on corosync's default port, 5405. */
const FIRST = 5505;
const BLOCKS = 50;
/** The size of `sun_path`, to which Node.js 20 pads an abstract name with zero bytes. */
const PADDED_LENGTH = 108;

/** Ports that no other development cluster takes before {@link release}. */
export interface Ports {
  readonly numbers: readonly number[];
  release(): void;
}

/**
 * Reserves `count` ports in a row on `address` that are free for UDP and TCP: from `base` if the user named one, else
 * from the first free block. The daemons open these ports only later, so this process holds a lock for each.
 * @throws CoterieError COTERIE_E_DEV_PORTS
 */
export async function reservePorts(address: string, count: number, base?: number): Promise<Ports> {
  const blocks = Array.from({ length: BLOCKS }, (_, block) => FIRST + block * count);
  const starts = base === undefined ? blocks : [base];
  for (const start of starts) {
    const numbers = Array.from({ length: count }, (_, i) => start + i);
    const locks =
      process.platform === 'linux' ? await Promise.all(numbers.map((port) => lock(address, port))) : [];
    const release = (): void => locks.forEach((server) => server?.close());
    // Without the locks, a probe could take a port from another cluster's daemon.
    const free = locks.every(Boolean) && (await Promise.all(numbers.map((port) => isFree(address, port))));
    if (free && free.every(Boolean)) return { numbers, release };
    release();
  }
  const first = starts[0] ?? FIRST;
  const last = (starts.at(-1) ?? FIRST) + count - 1;
  throw new CoterieError(
    'COTERIE_E_DEV_PORTS',
    base === undefined
      ? `no ${count} consecutive ports are free on ${address} between ${first} and ${last}: choose others with --base-port`
      : `the ports ${first} to ${last} on ${address} are not all free: choose others with --base-port, or leave it out`,
  );
}

/**
 * Locks a port with an abstract Unix socket, which only Linux has. It ends with the process, belongs to the network
 * namespace as ports do, and is in no transport's way. Resolves with undefined if another process has the lock.
 */
function lock(address: string, port: number): Promise<Server | undefined> {
  // Later versions of Node.js do not pad the name by themselves, and would bind another one than Node.js 20.
  return listen({ path: `\0coterie-dev/${address}/${port}`.padEnd(PADDED_LENGTH, '\0') });
}

async function listen(where: ListenOptions): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy());
  try {
    server.listen({ ...where, exclusive: true });
    await once(server, 'listening');
    return server.unref();
  } catch {
    return undefined;
  }
}

async function isFree(address: string, port: number): Promise<boolean> {
  const server = await listen({ host: address, port });
  if (server === undefined) return false;
  await once(server.close(), 'close');
  return new Promise((resolve) => {
    const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4');
    socket.once('error', () => {
      socket.close();
      resolve(false);
    });
    socket.bind({ port, address, exclusive: true }, () => socket.close(() => resolve(true)));
  });
}
