import { type Client, CsError } from '@coterie/sdk';
import { StreamServer } from '@coterie/test-support';
import type { Lab } from './lab.js';

type Service = 'quorum' | 'votequorum';
const SERVICES: Readonly<Record<number, Service>> = { 3: 'quorum', 5: 'votequorum' };

/** Serves the engines of a node to real clients. */
export function serve(lab: Lab, nodeId: number): Promise<StreamServer> {
  const node = lab.node(nodeId);
  const services = new Map<Client, Service>();
  return StreamServer.start({
    nodeId,
    connect(client, number) {
      const service = SERVICES[number];
      if (service === undefined || (service === 'votequorum' && !node.votequorum.active)) return false;
      services.set(client, service);
      node.clients[service].add(client);
      node[service].onConnect(client as Client<never>);
      return true;
    },
    request(client, id, body) {
      if (!node.rawRequest(services.get(client)!, client, id, body))
        client.respond(id, CsError.INVALID_PARAM);
      lab.settle();
    },
    disconnect(client) {
      const service = services.get(client)!;
      node.clients[service].remove(client);
      if (service === 'votequorum') node.votequorum.onDisconnect(client);
    },
  });
}
