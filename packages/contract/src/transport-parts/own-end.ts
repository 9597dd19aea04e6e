import { CoterieError } from '../diagnostics/coterie-error.js';
import type { ErrorCode } from '../diagnostics/errors.js';
import type { TransportContext } from '../ports/transport.js';
import type { Family } from './resolve.js';
import { Resolver } from './resolver.js';

/** The address of this node on the network. */
export interface OwnEnd {
  readonly address: string;
  readonly family: Family;
  readonly port: number;
}

/**
 * Resolves this node's address from the nodelist. If you retry later, pass the same `resolver`.
 * @throws CoterieError with the given `code` if the node's host name has no address, or if the resolver takes more than
 * a few seconds
 */
export async function ownEnd(
  { nodeId, members, totem }: TransportContext,
  code: ErrorCode,
  resolver: Resolver = new Resolver(totem.ipVersion),
): Promise<OwnEnd> {
  const own = members.find((member) => member.nodeId === nodeId);
  try {
    if (own === undefined) throw new Error('the nodelist does not have the node');
    return { ...(await resolver.own(own.address)), port: own.port || totem.interface.mcastport };
  } catch (cause) {
    throw new CoterieError(
      code,
      `ring0_addr "${own?.address ?? ''}" of this node (${nodeId}) gives no address for ip_version ${totem.ipVersion} (${(cause as Error).message})`,
      { cause },
    );
  }
}
