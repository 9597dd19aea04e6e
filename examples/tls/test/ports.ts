import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import type { Member } from '@coterie/sdk';

/**
 * Returns nodes 1 to `count`, each with a TCP port that is currently free. The nodes listen on 127.0.0.2 and outgoing
 * connections use 127.0.0.1, so an outgoing connection cannot occupy one of these ports.
 */
export async function members(count: number): Promise<Member[]> {
  const address = '127.0.0.2';
  const servers = Array.from({ length: count }, () => createServer().listen(0, address));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  for (const server of servers) server.close();
  return ports.map((port, i) => ({ nodeId: i + 1, address, port }));
}
