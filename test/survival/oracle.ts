import type { NodeId } from '@coterie/sdk';
import type { Driver } from './driver.js';
import type { Life, Model } from './model.js';
import type { FolderFault } from './schedule.js';

/** test/survival/README.md explains each. */
export type Rule =
  | 'lost'
  | 'destroyed'
  | 'replaced'
  | 'foreign'
  | 'diverged'
  | 'fencing'
  | 'gap'
  | 'ready'
  | 'majority'
  | 'unaided'
  | 'advice'
  | 'exit'
  | 'invariant';

/** Judges what programs see by what was done to the cluster. */
export class Oracle {
  /** The first violation of each rule. */
  readonly violations = new Map<Rule, string>();
  /** No protocol could know the latest state now. Values may be missing from reads, but not from all folders. */
  inDoubt = false;
  private operatorErred = false;
  private operatorActed = false;
  /** Acknowledged values whose last copy no fault has destroyed. */
  private readonly owed = new Set<string>();
  /** Values of trial clusters in the folders of this one. */
  private readonly foreign = new Set<string>();
  /** A later write has followed these, so the stores know that they were acknowledged. */
  private readonly committed = new Set<string>();
  private readonly movedAside = new Set<string>();
  /** The highest fencing token so far. */
  fence = 0n;

  constructor(
    private readonly model: Model,
    private readonly driver: Pick<Driver, 'stored'>,
    private readonly tell: (line: string) => void,
  ) {}

  violate(rule: Rule, message: string): void {
    this.tell(`VIOLATION ${rule}: ${message}`);
    if (!this.violations.has(rule)) this.violations.set(rule, message);
  }

  get mustServe(): readonly NodeId[] {
    return this.inDoubt ? [] : this.model.soundMajority;
  }

  /** What a read must return that follows a write that begins now. */
  get required(): readonly string[] {
    return this.inDoubt ? [] : [...this.owed];
  }

  /** @param earlier the values that the node had returned before this write began */
  acknowledged(life: Life, value: string, earlier: readonly string[]): void {
    for (const each of earlier) this.committed.add(each);
    if (this.model.isEngineNew) this.doubt('no majority has ever had the engine');
    life.values.add(value);
    if (this.model.setup.durable || this.isInMemory(value)) this.owed.add(value);
  }

  mustHave(what: string, values: readonly string[], required: readonly string[]): void {
    const lacking = required.filter(
      (value) => !this.inDoubt && this.owed.has(value) && !values.includes(value),
    );
    if (lacking.length > 0) this.violate('lost', `${what} lacks ${lacking.join(' ')}`);
    if (!this.inDoubt && values.some((value) => this.foreign.has(value)))
      this.violate('foreign', `${what} has the values of another cluster`);
    if (new Set(values).size < values.length) this.violate('diverged', `${what} has a value twice`);
  }

  /** The node has acknowledged a write, and then returned these values. */
  served(node: NodeId, values: readonly string[]): void {
    const machine = this.model.at(node);
    for (const value of values) machine.life?.values.add(value);
    if (!machine.amnesic || machine.disk !== 'sound') return;
    // Only a store notices that its files were deleted.
    if (machine.life?.lostFiles && !this.model.setup.durable) return;
    const stored = this.model.setup.durable ? this.driver.stored(node).inStores : values;
    machine.amnesic = !values.every((value) => stored.includes(value));
  }

  granted(node: NodeId, fence: bigint, before: bigint): void {
    if (fence <= before && !this.inDoubt)
      this.violate('fencing', `node ${node} grants ${fence} after ${before}`);
    if (fence > this.fence) this.fence = fence;
  }

  /** A process has ended, or its engine has failed. */
  memoryLost(): void {
    if (this.model.setup.durable) return;
    for (const value of this.owed) if (!this.isInMemory(value)) this.owed.delete(value);
  }

  forgot(nodes: readonly NodeId[]): void {
    const { model } = this;
    for (const node of nodes) model.at(node).amnesic = true;
    if (!model.isMajority((node) => !model.at(node).amnesic)) this.doubt('no majority has its files');
  }

  /** Accounts for what `change` does to the folders of these nodes. */
  async harm(nodes: readonly NodeId[], fault: FolderFault, change: () => Promise<void>): Promise<void> {
    const { model, driver } = this;
    const before = this.onDisks();
    await change();
    const after = this.onDisks();
    for (const value of before) {
      if (after.has(value)) continue;
      this.owed.delete(value);
      this.foreign.delete(value);
    }
    if (fault === 'restored' && nodes.length === model.nodes.length) {
      for (const node of nodes) model.at(node).amnesic = true;
      // Nobody remembers the tokens, which quick restarts have driven ahead of the clocks.
      this.fence = 0n;
      return;
    }
    this.forgot(nodes);
    for (const { life } of nodes.map((node) => model.at(node))) if (life !== undefined) life.lostFiles = true;
    if (fault !== 'empty' && fault !== 'damaged') this.operatorErred = true;
    if (fault === 'foreign')
      for (const value of nodes.flatMap((node) => driver.stored(node).inStores)) this.foreign.add(value);
    // A node cannot tell that its folder is old, so it votes as if it had never seen the later writes.
    if (fault === 'old' && !model.isMajority((node) => this.hasAll(node)))
      this.doubt('an old folder leaves values to a minority');
  }

  doubt(why: string): void {
    if (!this.inDoubt) this.tell(`in doubt: ${why}`);
    this.inDoubt = true;
  }

  get mayNeedOperator(): boolean {
    return this.inDoubt || this.operatorErred || this.model.hasShrunkTooEarly;
  }

  /** @param othersServe then it gives up only the state of the node itself */
  forced(othersServe: boolean): void {
    this.operatorActed = true;
    if (!othersServe) this.doubt('force');
  }

  movesAside(node: NodeId): void {
    const { inStores, inBackups } = this.driver.stored(node);
    for (const value of [...inStores, ...inBackups]) this.movedAside.add(value);
    this.operatorActed = true;
    this.forgot([node]);
  }

  /** The durable values that are neither in this state nor set aside. */
  missing(state: readonly string[]): readonly string[] {
    if (!this.model.setup.durable) return [];
    const backups = this.model.nodes.flatMap((node) => this.driver.stored(node).inBackups);
    const kept = new Set([...state, ...backups, ...this.movedAside]);
    return [...this.owed, ...this.foreign].filter((value) => !kept.has(value));
  }

  /** All nodes serve this state. From now on it is owed in full. */
  recovered(state: readonly string[]): void {
    const missing = this.missing(state);
    const dropped = [...this.owed].filter((value) => this.committed.has(value) && !state.includes(value));
    if (missing.length > 0) this.violate('destroyed', `no state and no backup has ${missing.join(' ')}`);
    else if (this.model.setup.durable && dropped.length > 0 && !this.operatorActed)
      this.violate('replaced', `${dropped.join(' ')} went to a backup without force`);
    if (this.inDoubt) this.fence = 0n;
    this.owed.clear();
    this.foreign.clear();
    for (const value of state) this.owed.add(value);
    this.inDoubt = this.operatorErred = this.operatorActed = false;
  }

  private hasAll(node: NodeId): boolean {
    const has = this.model.setup.durable ? new Set(this.driver.stored(node).inStores) : this.inMemoryOf(node);
    return [...this.owed].every((value) => has?.has(value));
  }

  private inMemoryOf(node: NodeId): ReadonlySet<string> | undefined {
    const { life } = this.model.at(node);
    return life?.engine === 'runs' ? life.values : undefined;
  }

  private isInMemory(value: string): boolean {
    return this.model.nodes.some((node) => this.inMemoryOf(node)?.has(value));
  }

  private onDisks(): ReadonlySet<string> {
    if (!this.model.setup.durable) return new Set();
    const folders = this.model.nodes.map((node) => this.driver.stored(node));
    return new Set(folders.flatMap(({ inStores, inBackups }) => [...inStores, ...inBackups]));
  }
}
