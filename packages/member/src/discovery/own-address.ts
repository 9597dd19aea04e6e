import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';

/** The address of this host among those behind the name. */
export function listedAddress(found: readonly string[]): string | undefined {
  return preferred(ownAmong(found));
}

export function ownAmong(addresses: readonly string[]): string[] {
  const own = Object.values(networkInterfaces()).flat();
  return addresses.filter((address) => own.some((each) => each?.address === address));
}

/**
 * The address with which this host will appear behind the name: that of its route to a listed replica. Caches hide it
 * for up to 30 s on Kubernetes, and some platforms list a replica only when it is healthy. Returns undefined if there is
 * no such route.
 */
export async function expectedAddress(found: readonly string[], port: number): Promise<string | undefined> {
  const peer = preferred(found);
  if (peer === undefined) return undefined;
  const socket = createSocket(isIP(peer) === 6 ? 'udp6' : 'udp4');
  try {
    // Connecting a UDP socket selects the route, and sends nothing.
    await once(socket.bind({ exclusive: true }), 'listening');
    socket.connect(port, peer);
    await once(socket, 'connect');
    return socket.address().address;
  } catch {
    return undefined;
  } finally {
    socket.close();
  }
}

/** Returns an IPv4 address if there is one, so that all replicas of a network with both families choose the same family. */
function preferred(addresses: readonly string[]): string | undefined {
  return addresses.find((address) => isIP(address) === 4) ?? addresses[0];
}
