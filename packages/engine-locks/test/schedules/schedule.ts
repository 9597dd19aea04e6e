import type { NodeId } from '@coterie/sdk';
import { Prng, cluster, pluginIn, type SimulatedCluster } from '@coterie/testkit';
import { LocksEngine } from '@coterie/engine-locks';
import { Program } from '../program.js';
import { arrangements } from './arrangement.js';
import { Referee } from './referee.js';

const NAMES = ['a', 'b'];
const FLAGS = [[], [], [], [], ['ifAvailable'], ['steal'], ['keep']] as const;
const STEPS = 25;
/** Milliseconds from one step to the next: some come in the middle of a change of the ring. */
const PAUSES = [0.5, 2, 20, 100, 300, 1000, 1500, 2300, 3500];
/** Milliseconds in which every program gets its lock once all others have given theirs back. */
const PATIENCE = 20_000;

const plugin = await pluginIn(new URL('../..', import.meta.url));

export interface Outcome {
  readonly violations: readonly string[];
  readonly grants: number;
}

/** Programs take and release locks while nodes and the network fail, as `seed` decides. */
export async function runSchedule(seed: number): Promise<Outcome> {
  const schedule = new Schedule(seed);
  try {
    return await schedule.run();
  } catch (error) {
    return { violations: [`it did not end: ${String(error)}`], grants: 0 };
  }
}

export class Schedule {
  private readonly random: Prng;
  readonly cluster: SimulatedCluster;
  private readonly referee: Referee;
  private programs: Program[] = [];
  /** Two parts that are apart are never both quorate. */
  private readonly exclusive: boolean;

  /** @param arrangement one of {@link arrangements}. By default the seed decides. */
  constructor(seed: number, arrangement?: string) {
    this.random = new Prng(seed);
    const name = arrangement ?? this.random.pick(Object.keys(arrangements));
    const { quorate, ...options } = arrangements[name]!;
    this.cluster = cluster({ ...options, seed, plugins: [plugin] });
    this.cluster.note(name);
    this.exclusive = quorate !== undefined;
    this.referee = new Referee(this.cluster, { ...options, ...(quorate && { quorate }) });
  }

  /** @param steps what happens between the first ring and the repair. By default the seed decides. */
  async run(steps = (): Promise<void> => this.improvise()): Promise<Outcome> {
    const { cluster, referee } = this;
    cluster.start();
    await cluster.settled();
    await steps();
    await this.recover();
    await this.drain();
    return { violations: referee.violations, grants: referee.grants };
  }

  /** A new program on the node asks for a lock. */
  claimOn(node: NodeId, name = 'a'): Program {
    const program = new Program(this.cluster.node(node));
    this.programs.push(program);
    this.claim(program, name, false, []);
    return program;
  }

  /** Lets time pass, and looks at the locks meanwhile. */
  async pass(milliseconds: number): Promise<void> {
    const { cluster, referee } = this;
    const look = () => {
      referee.look();
      return false;
    };
    await cluster.runUntil(look, milliseconds, 2);
  }

  private async improvise(): Promise<void> {
    const { random } = this;
    for (let step = 0; step < STEPS; step++) {
      if (random.chance(0.35)) this.fail();
      for (let n = random.below(4); n > 0; n--) this.ask();
      await this.pass(random.pick(PAUSES));
    }
  }

  private fail(): void {
    const { cluster, random } = this;
    const { ids, nodes } = cluster;
    const down = ids.filter((id) => cluster.alive(id) === undefined);
    const node = nodes.length > 0 ? random.pick(nodes) : undefined;
    const faults: (() => void)[] = [
      () => node && cluster.crash(node.id),
      () => node && cluster.restart(node.id),
      () => node && (this.exclusive ? cluster.crash(node.id) : cluster.leave(node.id)),
      () => node?.process.pause(random.pick([100, 900, 1500, 4000, 8000])),
      () => node?.process.stall(random.pick([100, 900, 1500])),
      () => cluster.partition(...this.parts()),
      () => cluster.network.cut(random.pick(ids), random.pick(ids)),
      () => cluster.network.cutOneWay(random.pick(ids), random.pick(ids)),
      () => cluster.network.losses.push({ rate: random.pick([0.02, 0.2]) }),
    ];
    const repairs: (() => void)[] = [
      () => this.start(down.slice(0, 1)),
      () => this.start(down),
      () => cluster.network.calm(),
    ];
    if (down.length > 0 || random.chance(0.3)) random.pick(random.chance(0.5) ? repairs : faults)();
    else random.pick(faults)();
  }

  private start(down: readonly NodeId[]): void {
    if (down.length > 0) this.cluster.start(...down);
  }

  private parts(): NodeId[][] {
    const parts: NodeId[][] = [[], []];
    for (const id of this.cluster.ids) this.random.pick(parts).push(id);
    return parts;
  }

  /** A program asks for a lock, gives one back, or ends. */
  private ask(): void {
    const { cluster, random } = this;
    this.programs = this.programs.filter(({ client }) => client.connected);
    if (cluster.nodes.length === 0) return;
    if (this.programs.length === 0 || (this.programs.length < 8 && random.chance(0.4))) {
      const program = new Program(random.pick(cluster.nodes));
      if (program.client.connected) this.programs.push(program);
      return;
    }
    const program = random.pick(this.programs);
    const held = [...program.told.keys()].filter((number) => program.has(number));
    const waits = [...program.told.keys()].filter((number) => program.waits(number));
    const what = random.next();
    if (what < 0.05) program.client.disconnect();
    else if (what < 0.4 && held.length > 0) program.release(random.pick(held));
    else if (what < 0.5 && waits.length > 0) program.release(random.pick(waits));
    else this.claim(program, random.pick(NAMES), random.chance(0.3), random.pick(FLAGS));
  }

  private claim(program: Program, name: string, shared: boolean, flags: (typeof FLAGS)[number]): void {
    const { referee } = this;
    const number = program.claim(name, { mode: shared ? 'shared' : 'exclusive', flags });
    const { onGranted } = program;
    program.onGranted = (granted, fence) => {
      if (granted === number) referee.granted(program, number, name, shared, fence);
      else onGranted(granted, fence);
    };
  }

  private async recover(): Promise<void> {
    const { cluster } = this;
    cluster.network.calm();
    await this.pass(10_000);
    this.start(cluster.ids.filter((id) => cluster.alive(id) === undefined));
    await cluster.settled();
    await this.pass(500);
  }

  /** Every program gives its locks back as soon as it has them: all that wait get theirs, and nothing is left. */
  private async drain(): Promise<void> {
    const { cluster, referee } = this;
    const last = new Program(cluster.nodes[0]!);
    const all = () =>
      this.programs.flatMap((program) => [...program.told.keys()].map((n) => [program, n] as const));
    const end = cluster.now + PATIENCE;
    while (all().some(([program, number]) => program.waits(number) || program.has(number))) {
      if (cluster.now > end) {
        const waiting = all().filter(([program, number]) => program.waits(number));
        const told = waiting.map(([{ node }, number]) => `claim ${number} on node ${node}`);
        referee.violations.push(`forgotten: ${told.join(', ')}`);
        return;
      }
      for (const name of NAMES) last.purge(name);
      for (const [program, number] of all()) if (program.has(number)) program.release(number);
      await this.pass(20);
    }
    for (const name of NAMES) last.purge(name);
    await this.pass(300);
    const left = cluster.nodes.map((node) => node.engine(LocksEngine).table.size);
    if (left.some((size) => size > 0)) referee.violations.push(`claims are left: ${left.join(' ')}`);
  }
}
