/** Random operations and views, over so few keys and tags that they collide. */
import type { Prng } from '@coterie/testkit';
import type { Change, Item, View } from './operations.js';

export const KEYS = 120;
export const FILL = 30;
const OWNERS = ['ada', 'björn', 'chen', 'dara', 'émile', 'fay'];
const TAGS = 40;
/** Some fall due amid faults, some during a downtime, and some never. */
const DELAYS_MS = [0, 5, 300, 1500, 4000, 1_800_000, 7 * 86_400_000];

/** A few keys get half of all calls. */
function drawKey(random: Prng): number {
  return random.below(random.chance(0.5) ? 6 : KEYS);
}

function drawItem(random: Prng, tag: string): Omit<Item, 'stamp'> {
  // The largest does not leave at one visit of the token.
  const note = '.'.repeat(random.chance(0.005) ? 60_000 : random.below(400));
  return { tag, note, owner: random.pick(OWNERS), rank: random.below(50), cents: random.below(10_000) };
}

export function drawFill(random: Prng, from: number): Change {
  return {
    kind: 'fill',
    from,
    items: Array.from({ length: FILL }, (_, at) => drawItem(random, `key ${from + at}`)),
  };
}

export function drawChange(random: Prng): Change {
  const key = drawKey(random);
  const owner = random.below(OWNERS.length);
  const put = (): Change => ({ kind: 'put', key, item: drawItem(random, `tag ${random.below(TAGS)}`) });
  const transfer = (): Change => ({
    kind: 'transfer',
    from: key,
    to: (key + 1 + random.below(3)) % KEYS,
    throws: random.chance(0.2),
  });
  const later = (): Change => ({ kind: 'later', key, ms: random.pick(DELAYS_MS) });
  if (random.chance(0.02)) return drawFill(random, key);
  return random.pick<() => Change>([
    ...[put, put, put, transfer, transfer, later, later],
    () => ({ kind: 'remove', gte: key, lt: key + random.pick([1, 1, 1, 10]) }),
    () => ({ kind: 'reassign', owner: OWNERS[owner]!, to: OWNERS.at(owner - 1)! }),
    () => ({ kind: 'order', failures: random.pick([0, 0, 1]) }),
  ])();
}

export function drawView(random: Prng): View {
  const key = drawKey(random);
  return random.pick<View>([
    { kind: 'row', key },
    { kind: 'tag', tag: `tag ${random.below(TAGS)}` },
    { kind: 'owner', owner: random.pick(OWNERS) },
    { kind: 'range', gte: key, lt: key + 20, reverse: random.chance(0.5) },
    { kind: 'top' },
    { kind: 'size' },
  ]);
}
