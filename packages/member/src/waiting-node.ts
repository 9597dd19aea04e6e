import type { MemberConfiguration } from './configuration.js';
import { LOCALHOST, freePorts } from './free-ports.js';
import type { ListedNode } from './nodelist.js';

/**
 * Returns the options of a node that stands in for the member while another replica still has its name. This node lets
 * `join` resolve and answers the liveness probe, without which a platform would never stop the other replica. It
 * reaches no other host, opens no folder, and never has quorum.
 */
export async function waitingOptions(
  options: MemberConfiguration,
  { nodeid }: ListedNode,
): Promise<MemberConfiguration> {
  const [port] = await freePorts(1);
  const { provider } = options.sections['quorum']!;
  return {
    ...options,
    nodes: [{ nodeid, ring0_addr: LOCALHOST, ring0_port: port! }],
    sections: { ...options.sections, quorum: { provider: provider!, expected_votes: 3 } },
    nonVoter: undefined,
    folder: undefined,
    history: undefined,
  };
}
