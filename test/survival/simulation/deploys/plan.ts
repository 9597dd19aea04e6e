import { Prng } from '@coterie/testkit';

/** One deploy, from the start of the old version to the end of the rollout. */
export interface Plan {
  readonly seed: number;
  /** The number of voters. */
  readonly size: 1 | 3 | 5;
  /** The number of further replicas: spares, or non-voters. */
  readonly spares: number;
  /** `discover`, or `members` with nothing, with folders, or with folders and durable engines. */
  readonly setup: 'discover' | 'members' | 'folders' | 'durable';
  /** Replicas in `members` restart under their ids, so they are never started first. */
  readonly order: 'stop first' | 'start first' | 'blue-green' | 'recreate';
  readonly ending: Ending;
  readonly addsEngine: boolean;
  readonly fromEarlierRelease: boolean;
  /** The deploy is first tried with this many further replicas, which then end, at once or after the faults. */
  readonly abort?: { readonly canaries: number; readonly ending: Ending; readonly outlastsFaults?: boolean };
  readonly faults: readonly Fault[];
  /** After this many steps of the rollout, the platform returns to the old version, unless that has no voter left. */
  readonly rollBackAfter?: number;
  /** Each replica's wall clock is right, or is ahead or behind by this much. */
  readonly clockErrorMs?: number;
}

/** SIGTERM is followed by SIGKILL after 10 s. A replica that vanishes has no companion that tells the others. */
export type Ending = 'SIGTERM' | 'SIGKILL' | 'vanish';

/** A fault strikes a random replica, `afterMs` after the platform's step of this number. */
export interface Fault {
  readonly step: number;
  readonly afterMs: number;
  /** A number is the length of a partition, in milliseconds. */
  readonly what: 'SIGKILL' | 'vanish' | number;
  /** Whether it strikes only replicas of the new version. */
  readonly strikesCanary?: boolean;
}

export function drawPlan(seed: number): Plan {
  const random = new Prng(seed).fork();
  const setup = random.chance(0.7) ? 'discover' : random.pick(['members', 'folders', 'durable'] as const);
  const size = random.pick([1, 3, 3, 3, 5] as const);
  const discovers = setup === 'discover';
  const order = random.pick<Plan['order']>(
    discovers
      ? ['stop first', 'start first', 'start first', 'blue-green', 'blue-green', 'recreate']
      : ['stop first', 'stop first', 'recreate'],
  );
  const endings: Ending[] = ['SIGTERM', 'SIGTERM', 'SIGKILL', 'vanish'];
  // Nobody gives up a non-voter in `members`, so an operator has to if it vanishes, or has durable writes.
  const abort = random.chance(0.3) &&
    setup !== 'durable' && {
      canaries: discovers ? random.pick([1, size]) : random.pick([1, 2]),
      ending: random.pick(discovers ? endings : endings.slice(0, -1)),
    };
  const steps = (order === 'blue-green' || order === 'recreate' ? 2 : 2 * size) + (abort ? 2 : 0);
  const faults = Array.from({ length: random.pick([0, 1, 1, 2]) }, (): Fault => ({
    step: 1 + random.below(steps),
    afterMs: random.below(random.pick([30, 1000, 6000])),
    what: random.pick(['SIGKILL', 'vanish', 2000, 12_000] as const),
  }));
  const plan: Plan = {
    ...{ seed, size, setup, order, faults },
    spares: random.pick([0, 0, 1]),
    ending: random.pick(endings),
    addsEngine: random.chance(0.8),
    fromEarlierRelease: random.chance(0.3),
    ...(abort && { abort }),
  };
  if (!discovers) return plan;
  // A second partition often begins shortly before the first one ends, so that the canaries never meet in between.
  const isTrial = random.chance(0.3);
  const step = isTrial ? 1 : 1 + random.below(steps);
  const cuts = Array.from({ length: isTrial ? 2 : random.pick([0, 0, 1, 2]) }, (_, i): Fault => ({
    ...{ step, what: 15_000, strikesCanary: true },
    afterMs: 1000 + i * 12_000 + random.below(3000),
  }));
  // The version to which a platform rolls back has to accept the id of a voter whose engine it lacks.
  const rollsBack = !plan.fromEarlierRelease && random.chance(0.4);
  return {
    ...plan,
    faults: [...faults, ...cuts],
    ...(isTrial && {
      abort: { canaries: random.pick([1, 2, 2]), ending: plan.ending, outlastsFaults: true },
    }),
    ...(rollsBack && { rollBackAfter: 1 + random.below(steps - (abort ? 3 : 1)) }),
    ...(random.chance(0.3) && { clockErrorMs: random.pick([10_000, 3_600_000]) }),
  };
}
