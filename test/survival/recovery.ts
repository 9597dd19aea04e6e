import type { NodeId } from '@coterie/sdk';
import type { Fleet } from './fleet.js';
import type { Rollouts } from './rollouts.js';
import type { Workload } from './workload.js';

/** A repaired node may stay quarantined for this long. */
const QUARANTINE_MS = 40_000;

/** The operator after an incident: repairs the machines, and does what the nodes ask for, but nothing else. */
export class Recovery {
  /** How often the operator had to act. */
  interventions = 0;
  private readonly forced: NodeId[] = [];

  constructor(
    private readonly fleet: Fleet,
    private readonly workload: Workload,
    private readonly rollouts: Rollouts,
  ) {}

  async run(): Promise<void> {
    const { fleet } = this;
    const { model, oracle, driver } = fleet;
    const { settleMs, deadlineMs } = driver.timing;
    await this.repair();
    if (fleet.setup.sick !== undefined) await this.allServe(QUARANTINE_MS);
    for (
      let left = 2 * model.nodes.length;
      !(await this.allServe(oracle.mayNeedOperator ? settleMs : deadlineMs));
      left--
    ) {
      const statuses = await fleet.describe();
      fleet.tell(statuses);
      if (!oracle.mayNeedOperator) oracle.violate('unaided', statuses);
      if (left > 0 && (await this.followAdvice())) continue;
      // On a busy machine the nodes may only be slow.
      if (await this.allServe(deadlineMs)) break;
      if (left > 0 && (await this.followAdvice())) continue;
      return oracle.violate('advice', await fleet.describe());
    }
    await this.rollouts.finishScaling();
    await this.audit();
  }

  private async repair(): Promise<void> {
    const { fleet } = this;
    const { model } = fleet;
    await fleet.cut([]);
    for (const node of model.nodes) {
      await fleet.setDisk(node, 'sound');
      model.at(node).installed = true;
    }
    fleet.start(model.nodes);
    for (const node of model.nodes) {
      const { life } = model.at(node);
      if (life?.engine === 'runs' && (life.listed === model.listed || !model.listed.includes(node))) continue;
      await fleet.end([node], 'stop');
      fleet.start([node]);
    }
  }

  private allServe(limitMs: number): Promise<boolean> {
    const { fleet } = this;
    const { listed, nodes } = fleet.model;
    return fleet.until(async () => {
      if (!fleet.oracle.violations.has('exit')) fleet.start(nodes);
      return (await fleet.areReady(listed)) && (await this.workload.use(listed)).length === listed.length;
    }, limitMs);
  }

  /** Acts on one node. False: none asks for anything. */
  private async followAdvice(): Promise<boolean> {
    const { fleet } = this;
    const { model, driver } = fleet;
    // Where there is a choice, the operator gives up the folder that was tampered with.
    const nodes = model.running.toSorted((a, b) => Number(model.at(b).amnesic) - Number(model.at(a).amnesic));
    const statuses = await Promise.all(nodes.map((node) => driver.status(node)));
    const foreign = nodes.find((_, i) => 'foreign' in statuses[i]!.problems);
    const toForce =
      this.leastForced(nodes.filter((_, i) => 'conflict' in statuses[i]!.problems)) ??
      nodes.find((_, i) => statuses[i]!.asksForForce);
    if (foreign !== undefined) await this.moveAside(foreign);
    else if (toForce !== undefined) await fleet.force(toForce);
    else return false;
    if (foreign === undefined) this.forced.push(toForce!);
    this.interventions++;
    return true;
  }

  private leastForced(nodes: readonly NodeId[]): NodeId | undefined {
    return nodes.toSorted((a, b) => this.forced.lastIndexOf(a) - this.forced.lastIndexOf(b))[0];
  }

  private async moveAside(node: NodeId): Promise<void> {
    const { fleet } = this;
    fleet.tell(`the folder of node ${node} is moved aside`);
    await fleet.end([node], 'stop');
    fleet.oracle.movesAside(node);
    fleet.driver.replaceFolder(node);
    fleet.start([node]);
  }

  private async audit(): Promise<void> {
    const { fleet } = this;
    const { model, oracle, driver } = fleet;
    await this.workload.drain();
    let states: (readonly string[] | undefined)[] = [];
    const agree = async (): Promise<boolean> => {
      states = await Promise.all(model.listed.map(async (node) => (await driver.read(node))?.toSorted()));
      return states.every((state) => state !== undefined && state.join() === states[0]?.join());
    };
    if (!(await fleet.until(agree, driver.timing.deadlineMs)))
      return oracle.violate('diverged', states.join(' | '));
    const state = states[0]!;
    // Backups and the stores of a minority are written in the background.
    const written = (): boolean => {
      if (!fleet.setup.durable) return true;
      for (const node of model.listed) oracle.served(node, state);
      return oracle.missing(state).length === 0 && model.listed.every((node) => !model.at(node).amnesic);
    };
    await fleet.until(written, driver.timing.deadlineMs);
    oracle.recovered(state);
  }
}
