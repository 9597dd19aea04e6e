import {
  WaitForAllChecker,
  cluster,
  Prng,
  watchCutOff,
  type SimulatedCluster,
  type SocketTransport,
  type SocketTransportName,
} from '@coterie/testkit';
import { mostMessages, watch, watchRest } from '@coterie/testkit/internal';
import { draw } from './draw.js';
import type { Fault } from './fault.js';
import { PromptnessCheck } from './promptness-check.js';
import { KeyChanges } from './key-changes.js';
import { plan, socketPlan, type Plan } from './plan.js';
import { conclude, type Run } from './run.js';
import type { FaultTarget } from './fault-target.js';
import type { Script, Setting, Step } from './script.js';
import { drawSickness } from './sick-node.js';
import { applyFault } from './apply.js';
import { Workload } from './workload.js';

/** Mixed into the seed, so that schedule and cluster draw different numbers. */
const SALT = 0x5eed;

/**
 * A node takes at least this many milliseconds to start again: its earlier packets have arrived or are lost by then.
 */
const BOOT = 50;

/** The result of a random schedule. */
export interface Outcome extends Run {
  readonly seed: number;
  readonly plan: Plan;
  /** The same schedule as an explicit list of steps, which {@link runScript} can replay. */
  readonly script: Script;
}

/** Options for a single run. */
export interface RunOptions {
  /** A transport to use instead of the transport that the schedule names, such as a test double. */
  readonly double?: SocketTransport | undefined;
}

/**
 * Runs the random schedule of faults that a seed determines. While faults are being injected, only safety properties
 * are checked. All faults then stop, and the cluster must recover. The same seed always produces exactly the same
 * events.
 * @param seed an integer from 0 to 2^32 - 1
 * @param transport the transport to use; by default, packets are passed between the nodes without sockets
 */
export async function runSchedule(
  seed: number,
  transport?: SocketTransportName,
  options: RunOptions = {},
): Promise<Outcome> {
  const random = new Prng(seed ^ SALT);
  const drawn = transport === undefined ? plan(seed, random) : socketPlan(seed, random, transport);
  const target = setting(drawn, options);
  // Most schedules begin with a ring; in the others faults strike while it is formed.
  const ring = random.chance(0.8);
  await begin(target, ring);
  const steps = await improvise(target, drawn, random);
  const { faults: _faults, gap: _gap, ...drawnSetting } = drawn;
  const script = { ...drawnSetting, ring, steps };
  return { seed, plan: drawn, script, ...(await conclude(target, new PromptnessCheck(target))) };
}

/** Runs a schedule that is given as a list of steps. The script of a seed produces the same run as the seed itself. */
export async function runScript(script: Script, options: RunOptions = {}): Promise<Run> {
  const target = setting(script, options);
  await begin(target, script.ring);
  for (const { at, fault } of script.steps) {
    await advance(target.world, at);
    applyFault(fault, target);
  }
  return conclude(target, new PromptnessCheck(target));
}

export function setting(
  { cluster: options, forgetful, latency, talk, token, windows = {}, safe }: Setting,
  { double }: RunOptions,
): FaultTarget {
  const world = cluster(double === undefined ? options : { ...options, transport: double });
  for (const [id, accelerated_window] of Object.entries(windows))
    if (world.ids.includes(Number(id))) world.write({ totem: { accelerated_window } }, Number(id));
  const { trace, network } = world;
  const { totem, quorum } = options.config ?? {};
  const { max_messages, send_join, window_size } = totem ?? {};
  const number = (setting: unknown) => (setting === undefined ? undefined : Number(setting));
  if (!forgetful) {
    watch(trace, mostMessages(number(max_messages), number(window_size)));
    watchCutOff(world);
  }
  const nonVoters = world.ids.filter((id) => options.nodelist?.[id]?.['quorum_votes'] === 0);
  if (quorum?.wait_for_all === 1) trace.attach(new WaitForAllChecker(world.ids.length, nonVoters));
  watchRest(trace);
  network.latency = latency;
  network.jitter = latency / 2;
  const settings = { token, sendJoin: Number(send_join ?? 0), windowSize: Number(window_size ?? 50) };
  const { transport, links } = options;
  const keys = transport === 'knet' ? new KeyChanges(world) : undefined;
  const hasQuarantine = totem?.quarantine === 'yes';
  return { world, ...settings, hasQuarantine, links, keys, workload: new Workload(world, talk, safe) };
}

async function begin({ world, token }: FaultTarget, ring: boolean): Promise<void> {
  world.start();
  if (ring) await world.runUntil(() => world.stable, 10 * token);
}

/** Draws each fault at the moment when it strikes, because the choice depends on which nodes are alive. */
async function improvise(target: FaultTarget, drawn: Plan, random: Prng): Promise<readonly Step[]> {
  const { world } = target;
  const steps: Step[] = [];
  const take = (at: number, fault: Fault) => {
    applyFault(fault, target);
    steps.push({ at, fault });
  };
  for (const [delay, fault] of target.hasQuarantine ? drawSickness(random.pick(world.ids), random) : []) {
    const at = world.now + delay;
    await advance(world, at);
    take(at, fault);
  }
  for (let left = drawn.steps; left > 0; left--) {
    const at = world.now + random.between(0, drawn.gap);
    await advance(world, at);
    take(at, drawn.faults.length > 0 ? draw(random.pick(drawn.faults), target, random) : { kind: 'nothing' });
    // A node without its ring ids would take packets of its former life for its own.
    const again = drawn.forgetful ? at + BOOT : at;
    for (const node of world.ids) {
      if (world.alive(node) !== undefined || !random.chance(0.3)) continue;
      await advance(world, again);
      take(again, { kind: 'start', node });
    }
  }
  return steps;
}

async function advance(world: SimulatedCluster, at: number): Promise<void> {
  if (at > world.now) await world.run(at - world.now);
}
