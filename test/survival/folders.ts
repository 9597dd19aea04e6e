import type { NodeId } from '@coterie/sdk';
import type { Fleet } from './fleet.js';
import type { FolderFault } from './schedule.js';
import type { Workload } from './workload.js';

/** What operators do with state folders and backups. */
export class Folders {
  private readonly copies = new Set<string>();
  private hasBackup = false;

  constructor(
    private readonly fleet: Fleet,
    private readonly workload: Workload,
  ) {}

  snapshot(node: NodeId): void {
    this.save(node, `old-${node}`);
  }

  /** Takes a backup on the first of these nodes that serves. */
  async backup(nodes: readonly NodeId[]): Promise<void> {
    const { fleet } = this;
    const { required } = fleet.oracle;
    const [node] = await this.workload.use((await fleet.ready(nodes)).slice(0, 1));
    const values = node === undefined ? undefined : await fleet.driver.backup(node);
    if (values === undefined) return;
    this.hasBackup = true;
    fleet.oracle.mustHave(`the backup of node ${node}`, [...new Set(values)], required);
  }

  async trial(node: NodeId, cluster: string): Promise<void> {
    const { fleet } = this;
    const { driver, model, oracle } = fleet;
    // The driver has one cut at a time, and the trial needs it.
    await fleet.end([node], 'kill');
    await fleet.cut([]);
    await fleet.setDisk(node, 'sound');
    await driver.cut([node]);
    this.save(node, 'own');
    driver.replaceFolder(node);
    driver.start(node, { cluster, listed: [node], hasEngine: true });
    const writes = async (): Promise<boolean> =>
      (await fleet.areReady([node])) && driver.write(node, this.workload.nextValue());
    if (!(await fleet.until(writes, driver.timing.deadlineMs)))
      oracle.violate('majority', 'a new cluster of one node does not serve');
    await driver.end(node, 'stop');
    this.save(node, `foreign-${node}`);
    driver.replaceFolder(node, 'own');
    await driver.cut(model.cutOff);
  }

  async harm(wanted: readonly NodeId[], fault: FolderFault): Promise<void> {
    const { fleet } = this;
    const { driver, model, oracle } = fleet;
    const nodes = wanted.filter((node) => this.isPossible(node, fault));
    if (nodes.length === 0) return;
    if (fault !== 'empty') await fleet.end(nodes, 'kill');
    // The oracle has to know of each acknowledgement before the copies are destroyed.
    await this.workload.drain();
    for (const node of nodes) await fleet.setDisk(node, 'sound');
    await oracle.harm(nodes, fault, async () => {
      if (fault === 'cloned')
        this.save(model.nodes.find((node) => !nodes.includes(node)) ?? nodes[0]!, fault);
      for (const node of nodes) {
        if (fault === 'damaged') driver.damageStore(node);
        else if (fault === 'restored') await driver.restore(node);
        else if (fault === 'empty') driver.replaceFolder(node);
        else driver.replaceFolder(node, fault === 'cloned' ? fault : `${fault}-${node}`);
      }
    });
  }

  private isPossible(node: NodeId, fault: FolderFault): boolean {
    if (fault === 'old' || fault === 'foreign') return this.copies.has(`${fault}-${node}`);
    return fault === 'restored' ? this.hasBackup : this.fleet.setup.folders;
  }

  private save(node: NodeId, copy: string): void {
    this.fleet.driver.saveFolder(node, copy);
    this.copies.add(copy);
  }
}
