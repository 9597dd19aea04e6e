/*
 * Programs on all members take locks at random times while the network loses packets, and then one member dies. The same
 * plan runs on the testkit of any built checkout, so that releases can be compared.
 */
import * as testkit from '@coterie/testkit';
import { Program } from '../program.js';
import { membersIn } from './members-in.js';

const REQUESTS_PER_SECOND = 150;
const LOAD_MS = 4000;

export interface Plan {
  readonly seed: number;
  readonly nodes: number;
  readonly roundTripMs: number;
  /** The share of all packets that is lost. */
  readonly loss: number;
}

export interface Outcome {
  /** The milliseconds from each request to its grant. A request that was never granted counts as infinite. */
  readonly waits: readonly number[];
  /** The number of programs that lost a lock before the member died. */
  readonly lost: number;
  /** The milliseconds from the member's death until its lock was granted to another program. */
  readonly failover: number;
  readonly packetsPerRequest: number;
}

/** Returns a function that runs a plan with the code of this checkout. */
export async function loadIn(checkout: string): Promise<(plan: Plan) => Promise<Outcome>> {
  const members = await membersIn(checkout);
  return (plan) => run(members(plan.nodes, plan.seed), plan);
}

async function run(world: testkit.SimulatedCluster, plan: Plan): Promise<Outcome> {
  const random = new testkit.Prng(plan.seed).fork();
  Object.assign(world.network, { latency: plan.roundTripMs / 2, jitter: plan.roundTripMs / 10 });
  world.start();
  await world.settled();
  const programs = world.ids.map((id) => new Program(world.node(id)));
  const held = programs.map((program) => program.claim(`of ${program.node}`));
  await world.run(2000);

  let packets = 0;
  world.network.filter = () => ++packets > 0;
  world.network.losses.push({ rate: plan.loss });
  const waits: number[] = [];
  const grants = programs.map(() => new Map<number, () => void>());
  programs.forEach((program, at) => (program.onGranted = (claim) => grants[at]!.get(claim)?.()));
  for (const end = world.now + LOAD_MS; world.now < end;) {
    await world.run((-Math.log(1 - random.next()) * 1000) / REQUESTS_PER_SECOND);
    const [at, began, index] = [random.below(plan.nodes), world.now, waits.push(Infinity) - 1];
    const granted = (): number => (waits[index] = Math.min(waits[index]!, world.now - began));
    grants[at]!.set(programs[at]!.claim(`lock ${index}`), granted);
  }
  const packetsPerRequest = packets / waits.length;
  await world.runUntil(() => !waits.includes(Infinity), 10_000, 1);
  const lost = programs.filter((program, at) => !program.has(held[at]!)).length;

  const victim = programs[random.below(plan.nodes)]!.node;
  const successor = programs[victim % plan.nodes]!;
  const wanted = successor.claim(`of ${victim}`);
  await world.run(random.below(10));
  const diedAt = world.now;
  world.crash(victim);
  await world.runUntil(() => successor.has(wanted), 30_000);
  return { waits, lost, failover: world.now - diedAt, packetsPerRequest };
}
