import { formatRing, type NodeId } from '@coterie/sdk';
import type { LineConditions } from '@coterie/testkit';
import { applyFault } from './apply.js';
import type { LinkFault } from './fault.js';
import type { FaultTarget } from './fault-target.js';

/** A link is down for this many token timeouts: without failover the ring would lose the token, and members. */
const GONE = 4;
/**
 * Token timeouts between the steps of a key change. If a node took a step too early, the others would reject its
 * packets for longer than the token timeout.
 */
const PACE = 2.5;
/** Messages that each program sends in a token timeout, and bytes of each. */
const MESSAGES = 5;
const SIZE = 1000;

/** The ways in which one of several links fails. */
const ways: readonly ((link: number, node: NodeId, token: number) => LinkFault)[] = [
  (link) => failing(link, null, null, { cut: true }),
  (link, node) => failing(link, node, null, { cut: true }),
  (link, node) => failing(link, null, node, { cut: true }),
  (link, node) => ({ kind: 'interface', node, link, mtu: null }),
  (link, _, token) => failing(link, null, null, { delay: 1.5 * token }),
  (link) => failing(link, null, null, { mtu: 1000 }),
];

/**
 * Checks, at the end of a schedule, that the ring keeps all members and delivers all messages while one of several
 * links fails and comes back (L5) and while all nodes change to another key (L6). Packets sent over several links must
 * arrive once (T2).
 */
export async function checkFailover(target: FaultTarget): Promise<void> {
  const { world, token, links = 1, keys } = target;
  const { ids, trace, network, frames } = world;
  if (ids.length < 2) return;
  // Any choice will do that is the same for the same seed.
  const lot = trace.events.length;
  if (links > 1) {
    const node = ids[(lot >> 4) % ids.length]!;
    // Choose the first link twice as often: the others may be idle.
    const link = ((lot >> 2) % (links + 1)) % links;
    const fault = ways[lot % ways.length]!(link, node, token);
    const { doubles } = frames;
    await keepsRing(target, 'L5', GONE, () => applyFault(fault, target));
    await keepsRing(target, 'L5', GONE, () => {
      world.note('the link is back');
      network.calm();
    });
    const more = frames.doubles - doubles;
    if (more > 0) trace.violate('T2', `${more} packets came out of the transport again`);
  }
  if (keys !== undefined)
    await keepsRing(target, 'L6', 3 * PACE, () =>
      applyFault({ kind: 'newKey', key: lot, pace: PACE * token }, target),
    );
}

/** Does something while all programs send: the ring must not change, and all must receive everything. */
export async function keepsRing(
  { world, workload, token }: FaultTarget,
  property: string,
  duration: number,
  act: () => void,
): Promise<void> {
  const rings = () =>
    world.nodes.map(({ id, view }) => `${id} on ${view && formatRing(view.ring)}`).join(', ');
  const before = rings();
  act();
  for (let sent = 0; sent < duration * MESSAGES; sent++) {
    for (const program of workload.members) program.say(SIZE);
    await world.run(token / MESSAGES);
  }
  const heard = await world.runUntil(() => workload.heardAll, TIMEOUT_MS + GONE * token, POLL_INTERVAL_MS);
  if (rings() !== before) world.trace.violate(property, `rings changed from ${before} to ${rings()}`);
  else if (!heard) world.trace.violate(property, 'not everything was heard');
}

/** Extra milliseconds for the last messages, and milliseconds between two checks for them. */
const TIMEOUT_MS = 2000;
const POLL_INTERVAL_MS = 5;

function failing(
  link: number,
  from: NodeId | null,
  to: NodeId | null,
  conditions: Partial<LineConditions>,
): LinkFault {
  return { kind: 'link', link, from, to, bothWays: false, conditions };
}
