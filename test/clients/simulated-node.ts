/* Connects real clients and commands to a simulated cluster. */
import { type Client, CsError, empty } from '@coterie/sdk';
import { StreamServer } from '@coterie/test-support';
import type { SimulatedClient, SimulatedCluster } from '@coterie/testkit';

const bytesOf = ({ buffer, byteOffset, byteLength }: DataView): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

/**
 * Passes the requests of real clients to a node.
 * @param refusesUnknown whether the clients of an engine that the node lacks are refused, instead of getting no answers
 */
export function serve(
  c: SimulatedCluster,
  onRequest?: (service: number) => void,
  refusesUnknown = false,
  nodeId = 1,
): Promise<StreamServer> {
  const simulated = new Map<Client, SimulatedClient>();
  const services = new Map<Client, number>();
  return StreamServer.start({
    nodeId,
    connect(client, service) {
      const program = c.node(nodeId).connect(service);
      if (refusesUnknown && program.refused && program.refused.error !== CsError.TRY_AGAIN) return false;
      program.onFrame = ({ kind, id, error, body }) =>
        kind === 'event'
          ? client.dispatch(id, empty, undefined, bytesOf(body))
          : client.respond(id, error, empty, undefined, bytesOf(body));
      program.onClosed = () => client.close('its node has closed the connection');
      // The real client connects again.
      if (program.refused?.error === CsError.TRY_AGAIN)
        setImmediate(() => client.close('its node is not ready'));
      simulated.set(client, program);
      services.set(client, service);
      return true;
    },
    request(client, id, body) {
      simulated.get(client)!.request(id, empty, undefined, bytesOf(body));
      onRequest?.(services.get(client)!);
    },
    disconnect: (client) => simulated.get(client)!.disconnect(),
  });
}

/** Runs the simulation until the work has ended. */
export async function runDuring<T>(c: SimulatedCluster, work: () => T | Promise<T>): Promise<T> {
  let hasEnded = false;
  const result = (async () => work())().finally(() => (hasEnded = true));
  result.catch(() => undefined);
  while (!hasEnded) await c.run(1);
  return result;
}
