import { isDeepStrictEqual } from 'node:util';
import type { NodeId } from '@coterie/sdk';
import { audit } from './audit.js';
import { up, type OldItem } from './depot.js';
import type { ProtocolEvent } from './events.js';
import { Faults } from './faults.js';
import { Violation, demand, type Rule } from './history.js';
import { CRON_PERIOD_MS, type Entry, type Item } from './operations.js';
import { SimulatedSite } from './simulated-site.js';
import { Tactics } from './tactics.js';
import { Workload } from './workload.js';

/** Longer than a change of the ring takes. */
const EVENT_TIMEOUT_MS = 4000;
/** An action may have failed several times, and then has its backoff. */
const ACTIONS_TIMEOUT_MS = 300_000;
/** By chance alone, fewer than one seed in 300 has the faults that lose an early acknowledgement. */
const DIRECTED_EVERY = 5;
const HARM = /is suspended|has diverged| threw: |discards its state|stays out/;

export interface Outcome {
  readonly violation: { readonly rule: Rule; readonly message: string } | undefined;
  /** What was done and seen, and what the nodes have logged. */
  readonly story: readonly string[];
  /** Of all packets' events. Equal for equal runs. */
  readonly hash: number;
  readonly acknowledged: number;
  /** The events at which faults have struck. */
  readonly struck: readonly ProtocolEvent[];
}

interface Tables {
  readonly items: Map<number, Item | OldItem>;
  readonly journal: Map<number, Entry>;
}

/** One seed: four rounds of faults, between which the code is rolled out and its rows are migrated. */
export async function runSeed(seed: number): Promise<Outcome> {
  const run = new Run(new SimulatedSite(seed), seed % DIRECTED_EVERY === 0);
  const { site, workload, struck } = run;
  let violation: Outcome['violation'];
  try {
    await run.play();
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    violation = { rule: error.rule, message: error.message };
  } finally {
    workload.close();
  }
  const logs = site.lives.flatMap(({ id, log }) => log.map((line) => line.replace(' ', `     [${id}] `)));
  const story = [...site.story, ...logs].sort((a, b) => parseFloat(a) - parseFloat(b));
  const acknowledged = workload.history.calls.filter(({ answer }) => answer !== undefined).length;
  return { violation, story, hash: site.cluster.trace.hash(), acknowledged, struck };
}

export class Run {
  readonly workload: Workload;
  readonly struck: ProtocolEvent[] = [];
  readonly faults: Faults;
  private readonly tactics: Tactics;
  private migration: 'none' | 'running' | 'done' = 'none';

  constructor(
    readonly site: SimulatedSite,
    isDirected: boolean,
  ) {
    this.workload = new Workload(site);
    this.faults = new Faults(site);
    this.tactics = new Tactics(site.random, isDirected);
  }

  async play(): Promise<void> {
    const { site, workload, faults } = this;
    const { cluster, random } = site;
    if (random.chance(0.3)) faults.kinds.wrongClock();
    await faults.repair();
    workload.fill();
    await site.until('first rows', () => workload.underway === 0);
    await this.round();
    await site.rollOut(2, [random.pick(cluster.ids)]);
    site.offered = [1, 2];
    await this.round();
    await this.migrate();
    await this.round();
    await this.round();
  }

  /** Ends the rollout, and begins the migration of the rows. */
  async migrate(): Promise<void> {
    await this.site.rollOut(2, this.site.cluster.ids);
    this.migration = 'running';
    this.workload.migrate(() => (this.migration = 'done'));
  }

  private async round(): Promise<void> {
    const { site, workload, faults } = this;
    let ringChanges = false;
    for (let n = 2 + site.random.below(4); n > 0; n--) ringChanges = await this.strike(ringChanges);
    const { serving } = faults;
    if (serving !== undefined && site.random.chance(0.5)) {
      const call = workload.probe(serving);
      await site.until(`write on node ${serving}, in a sound majority`, () => call.answer !== undefined);
    }
    site.tell('repair');
    await faults.repair();
    workload.burst();
    await this.check();
  }

  /** Returns whether the ring will change. */
  private async strike(ringChanges: boolean): Promise<boolean> {
    const { site, workload, faults } = this;
    const { event, kind } = this.tactics.next(ringChanges);
    let changes = false;
    const hit = (node: NodeId): void => {
      site.tell(`${kind} at ${event} on node ${node}`);
      this.struck.push(event);
      changes = faults.kinds[kind](node);
    };
    workload.burst();
    await site.events.strikeAt(event, EVENT_TIMEOUT_MS, hit);
    return changes;
  }

  /** Audits a repaired cluster. @throws Violation */
  async check(): Promise<void> {
    const { site, workload } = this;
    const { cluster } = site;
    await site.until('answers to all calls', () => workload.underway === 0 && this.migration !== 'running');
    await cluster.run(CRON_PERIOD_MS / 2);
    const calmSince = site.wall;
    await cluster.run(CRON_PERIOD_MS);
    await cluster.runUntil(() => this.hasShippedAll, ACTIONS_TIMEOUT_MS, 1000);
    // A record may be on its way, so the nodes get a moment to agree.
    const agree = await cluster.runUntil(
      () => cluster.ids.every((node) => isDeepStrictEqual(this.tablesOf(node), this.tablesOf(1))),
      CRON_PERIOD_MS,
      10,
    );
    demand(agree, 'rows', () => 'the nodes have different tables');
    const { items, journal } = this.tablesOf(1);
    const current = [...items].map(([key, row]) => {
      demand(
        !('euros' in row) || this.migration !== 'done',
        'migration',
        () => `row ${key} has its old shape`,
      );
      demand('euros' in row || this.migration !== 'none', 'migration', () => `row ${key} has its new shape`);
      return [key, 'euros' in row ? up(row) : row] as const;
    });
    audit(workload.history, {
      journal: [...journal.values()],
      items: new Map(current),
      wall: site.wall,
      calmSince,
      clocksWereRight: site.clocksWereRight,
    });
    const [harm] = [
      ...workload.errors,
      ...site.lives.flatMap(({ log }) => log.filter((line) => HARM.test(line))),
    ];
    demand(harm === undefined, 'failure', () => harm!);
  }

  private get hasShippedAll(): boolean {
    const kinds = Array.from(this.tablesOf(1).journal.values(), ({ operation }) => operation.kind);
    const count = (kind: string): number => kinds.filter((each) => each === kind).length;
    return count('shipped') >= count('order');
  }

  tablesOf(node: NodeId): Tables {
    return this.site.cluster.node(node).engine(this.site.codeOf(node).engine).state;
  }
}
