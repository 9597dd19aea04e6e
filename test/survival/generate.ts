import { Prng } from '@coterie/testkit';
import { MACHINES, type Setup } from './driver.js';
import { INCIDENTS, interruption, type Dice } from './incidents.js';
import type { Schedule, Step } from './schedule.js';

/** Founds a cluster, interleaves two or three incidents, and recovers. */
export function generate(seed: number): Schedule {
  const random = new Prng(seed).fork();
  const own = new Prng(~seed).fork();
  const drawn = withSickNode(withNonVoters(drawSetup(random), own), own);
  const isBlueGreen = !drawn.folders && (drawn.size === 3 || 'nonVoters' in drawn) && own.chance(0.7);
  const setup = isBlueGreen ? withSpares(drawn) : drawn;
  const dice = diceOf(random, setup);
  const names = Object.entries(INCIDENTS).flatMap(([name, { weight, fits }]) =>
    fits?.(setup) === false ? [] : Array<string>(weight).fill(name),
  );
  const incidents = Array.from({ length: random.pick([2, 3, 3]) }, () => random.pick(names));
  const faults = interleave(
    dice,
    incidents.map((name) => INCIDENTS[name]!.phases(dice)),
  );
  if (isBlueGreen) {
    const how = own.pick(['in turn', 'in turn', 'stop', 'kill', 'crash'] as const);
    faults.splice(own.chance(0.5) ? 0 : own.below(faults.length + 1), 0, { do: 'blue-green', how });
    incidents.push('blue-green');
  }
  const steps: Step[] = [
    ...dice.prologue,
    ...founding(dice),
    ...sickness(setup),
    ...faults,
    { do: 'recover' },
  ];
  // What the cluster has recovered must be on its disks, too.
  if (setup.durable && random.chance(0.2)) steps.push({ do: 'crash', nodes: MACHINES }, { do: 'recover' });
  return { seed, setup, incidents, steps };
}

function drawSetup(random: Prng): Setup {
  const size = random.chance(0.65) ? 3 : random.pick([1, 2, 2, 5, 5, 5]);
  const durable = random.chance(0.7);
  const folders = durable || random.chance(0.6);
  return {
    size,
    durable,
    folders,
    twoNode: size === 2 && random.chance(0.6),
    replication: random.pick(['snapshot', 'snapshot', 'entries', 'entries', 'tables', 'tables']),
    host: folders && random.chance(0.55) ? 'daemon' : 'member',
  };
}

/** Adds one or two non-voters to a quarter of the clusters of one or three voters. */
function withNonVoters(setup: Setup, random: Prng): Setup {
  if (![1, 3].includes(setup.size) || !random.chance(0.25)) return setup;
  const size = setup.size + random.pick([1, 2, 2]);
  return { ...setup, size, nonVoters: MACHINES.slice(setup.size) };
}

function withSpares(setup: Setup): Setup {
  return setup.nonVoters ? setup : { ...setup, size: MACHINES.length, nonVoters: MACHINES.slice(setup.size) };
}

function withSickNode(setup: Setup, random: Prng): Setup {
  return setup.size >= 3 && random.chance(0.15) ? { ...setup, sick: 1 + random.below(setup.size) } : setup;
}

export function sickness({ sick }: Setup): Step[] {
  if (sick === undefined) return [];
  return [1, 2, 3].flatMap((): Step[] => [
    { do: 'cut', nodes: [sick] },
    { do: 'load', ms: 4000 },
    { do: 'cut', nodes: [] },
    { do: 'load', ms: 2000 },
  ]);
}

function diceOf(random: Prng, setup: Setup): Dice {
  const left = MACHINES.slice(0, setup.size);
  const all = Array.from({ length: setup.size }, () => left.splice(random.below(left.length), 1)[0]!);
  // Incidents share these groups, because faults that complement each other are the dangerous ones.
  const minority = all.slice(0, Math.max(1, setup.size >> 1));
  const majority = all.slice(setup.size >> 1);
  const one = (): number[] => [random.pick(all)];
  return {
    random,
    setup,
    all,
    prologue: [],
    some: () => random.pick([one(), one(), minority, minority, minority, majority, majority, majority, all]),
    ending: () => random.pick(['stop', 'kill', 'crash']),
  };
}

/** Mostly all nodes found the cluster. Otherwise the incidents strike before some have started, or have got the engine. */
function founding({ random, all, some }: Dice): Step[] {
  if (random.chance(0.85)) return [{ do: 'recover' }];
  if (random.chance(0.5)) return [{ do: 'start', nodes: all.slice((all.length - 1) >> 1) }, { do: 'probe' }];
  const nodes = some();
  return [{ do: 'uninstall', nodes }, { do: 'start', nodes: all }, { do: 'install', nodes }, { do: 'probe' }];
}

function interleave(dice: Dice, incidents: Step[][][]): Step[] {
  const { random } = dice;
  const steps: Step[] = [];
  const begun = new Set<Step[][]>();
  for (let open = incidents; open.length > 0; open = open.filter((phases) => phases.length > 0)) {
    if (steps.length > 0 && random.chance(0.75)) steps.push({ do: 'probe' });
    if (random.chance(0.3)) steps.push({ do: 'load', ms: random.below(random.pick([4, 30, 600])) });
    // The last phase mostly repairs. It tends to wait, so that the faults overlap.
    const unfolding = open.filter((phases) => phases.length > 1 || !begun.has(phases));
    const next = random.pick(unfolding.length > 0 && random.chance(0.7) ? unfolding : open);
    begun.add(next);
    steps.push(...next.shift()!);
    const last = steps.at(-1)!;
    if (last.do === 'start' && last.nodes.length > 0 && random.chance(0.12))
      steps.push(...interruption(dice, last.nodes));
  }
  if (random.chance(0.5)) steps.push({ do: 'probe' });
  return steps;
}
