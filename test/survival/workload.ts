import type { NodeId } from '@coterie/sdk';
import type { Fleet } from './fleet.js';
import { valueOf } from './values.js';

/** The programs: they write, read and lock, and show the oracle what they get. */
export class Workload {
  acknowledged = 0;
  private values = 0;
  /** The nodes that have ever acknowledged a write. */
  private readonly veterans = new Set<NodeId>();
  private readonly underway: Promise<unknown>[] = [];

  constructor(private readonly fleet: Fleet) {}

  nextValue(): string {
    return valueOf(++this.values);
  }

  /** Sends a write to each node, ready or not. */
  load(): void {
    for (const node of this.fleet.model.running) this.underway.push(this.write(node));
  }

  async drain(): Promise<void> {
    await Promise.all(this.underway.splice(0));
  }

  /** A sound majority has to serve, and so has each node that says that it is ready. Returns the nodes that have served. */
  async probe(): Promise<ReadonlySet<NodeId>> {
    const { fleet } = this;
    const { model, oracle, driver } = fleet;
    const { settleMs, deadlineMs } = driver.timing;
    const served = new Set<NodeId>();
    const began = driver.now();
    const readySince = new Map<NodeId, number>();
    const waiting = (nodes: readonly NodeId[]): NodeId[] => nodes.filter((node) => !served.has(node));
    // The others have to serve also if they need the vote of the sick node.
    const owing = (): NodeId[] => oracle.mustServe.filter((node) => node !== fleet.setup.sick);
    const done = await fleet.until(async () => {
      const ready = (await fleet.ready(waiting(model.running))).filter((node) =>
        this.knowsOfEngine(node, served),
      );
      for (const node of readySince.keys()) if (!ready.includes(node)) readySince.delete(node);
      for (const node of ready) if (!readySince.has(node)) readySince.set(node, driver.now());
      for (const node of await this.use(ready)) served.add(node);
      if (waiting([...ready, ...owing()]).length > 0) return false;
      const hopeful = waiting(model.running).filter((node) => this.mayGetReady(node, served));
      return hopeful.length === 0 || driver.now() - began >= settleMs;
    }, deadlineMs);
    const statuses = await fleet.describe();
    fleet.tell(`served by [${[...served].join()}]; ${statuses}`);
    if (done) return served;
    const idle = waiting([...readySince.keys()]).filter(
      (node) => driver.now() - readySince.get(node)! > settleMs,
    );
    if (idle.length > 0) oracle.violate('ready', `[${idle.join()}] do not serve; ${statuses}`);
    else if (waiting(owing()).length > 0)
      oracle.violate('majority', `[${oracle.mustServe.join()}] are sound; ${statuses}`);
    return served;
  }

  /** Returns those of the nodes that have answered a write, a read and a lock request. */
  async use(nodes: readonly NodeId[]): Promise<readonly NodeId[]> {
    const { driver, oracle } = this.fleet;
    const { required, fence } = oracle;
    const uses = nodes.map(async (node) => {
      const [written, granted] = await Promise.all([this.write(node), driver.lock(node)]);
      if (granted !== undefined) oracle.granted(node, granted, fence);
      if (written === undefined) return [];
      const values = await driver.read(node);
      if (values === undefined) return [];
      this.fleet.noticeExits();
      oracle.mustHave(`node ${node}`, values, [...required, written]);
      oracle.served(node, values);
      return granted === undefined ? [] : [node];
    });
    return (await Promise.all(uses)).flat();
  }

  /** A node that has lost the engine can be expected to know of it only from its store or from a peer. */
  private knowsOfEngine(node: NodeId, served: ReadonlySet<NodeId>): boolean {
    const { model, driver } = this.fleet;
    if (model.at(node).life?.engine !== 'missing') return true;
    if (!this.veterans.has(node) || this.fleet.oracle.inDoubt) return false;
    return driver.stored(node).inStores.length > 0 || model.sideOf(node).some((peer) => served.has(peer));
  }

  /** It only saves time: nobody waits for a node with a fault while others serve. */
  private mayGetReady(node: NodeId, served: ReadonlySet<NodeId>): boolean {
    const { model } = this.fleet;
    const { life, disk } = model.at(node);
    if (2 * model.votes(model.sideOf(node)) < model.votes(life!.listed)) return false;
    return served.size === 0 || (life!.engine === 'runs' && disk === 'sound');
  }

  private async write(node: NodeId): Promise<string | undefined> {
    const { driver, model, oracle, tell } = this.fleet;
    const { life } = model.at(node);
    const value = this.nextValue();
    const earlier = [...(life?.values ?? [])];
    if (life === undefined || !(await driver.write(node, value))) return undefined;
    tell(`node ${node} acknowledges ${value}`);
    this.acknowledged++;
    this.veterans.add(node);
    oracle.acknowledged(life, value, earlier);
    return value;
  }
}
