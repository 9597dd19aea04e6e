import { Prng } from '@coterie/testkit';
import type { FaultTarget } from './fault-target.js';

/** The share of the schedules that have this check. */
const SHARE = 0.3;
/** The token and consensus timeouts, in token timeouts. */
const LEASE = 2.2;

/**
 * Checks, at the end of a schedule, that a node which returns just as it is evicted separates no other nodes (L7). Each
 * direction of its links returns at another moment, as ARP and knet's pings make it.
 */
export async function checkSeparation({ world, token }: FaultTarget): Promise<void> {
  const { ids, trace, network } = world;
  const seen = trace.events.length;
  const random = new Prng(seen).fork();
  const hasVote = (i: number): boolean =>
    world.nodes[0]!.executive.database.get(`nodelist.node.${i}.quorum_votes`)?.value !== 0;
  if (ids.length < 3 || !random.chance(SHARE) || !ids.every((_, i) => hasVote(i))) return;
  const sick = random.pick(ids);
  const healthy = ids.filter((id) => id !== sick);
  const length = LEASE * token * random.between(0.3, 1.1);
  const skew = random.pick([0, 0.1, 0.7]) * token;
  const fault = random.pick(['unplugged', 'unplugged', 'deaf', 'mute']);
  const endsOf = (isCut: boolean): ReadonlyMap<number, number> =>
    new Map(healthy.map((id) => [id, isCut ? world.now + length + skew * random.next() : 0]));
  const [outward, inward] = [endsOf(fault !== 'deaf'), endsOf(fault !== 'mute')];
  world.note(`node ${sick} is ${fault} for ${length.toFixed(0)} ms`);
  network.filter = (from, to) =>
    world.now >= ((from === sick ? outward.get(to) : to === sick ? inward.get(from) : 0) ?? 0);
  // A node that loses a conflict is retried after four token timeouts.
  for (const wait of [length + skew, LEASE * token]) {
    await world.run(wait);
    world.note(`node ${sick} returns`);
  }
  network.filter = () => true;
  for (const event of trace.events.slice(seen)) {
    if (event.node === sick) continue;
    if (event.kind === 'quorum' && !event.quorate)
      return trace.violate('L7', `node ${event.node} lost quorum because of node ${sick}`);
    if (event.kind === 'regular' && healthy.some((id) => !event.members.includes(id)))
      return trace.violate(
        'L7',
        `node ${sick} left node ${event.node} in a ring of ${event.members.join(' ')}`,
      );
  }
}
