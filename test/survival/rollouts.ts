import type { NodeId } from '@coterie/sdk';
import { MACHINES, type Ending } from './driver.js';
import type { Fleet } from './fleet.js';
import type { Folders } from './folders.js';
import type { Workload } from './workload.js';

/** Rollouts as a platform does them: one stalls at the first node that does not get ready. */
export class Rollouts {
  constructor(
    private readonly fleet: Fleet,
    private readonly workload: Workload,
    private readonly folders: Folders,
  ) {}

  /** False: it has stalled. */
  async roll(nodes: readonly NodeId[], how: Ending, newDisks: boolean): Promise<boolean> {
    const { fleet } = this;
    for (const node of nodes) {
      fleet.tell(`the rollout restarts node ${node}`);
      await fleet.end([node], how);
      if (newDisks) await this.folders.harm([node], 'empty');
      fleet.start([node]);
      if (!(await this.workload.probe()).has(node)) return false;
    }
    return true;
  }

  /** Changes the nodelist by a reload of daemons, or by a rollout of members. */
  async scale(size: number): Promise<void> {
    const { fleet } = this;
    const { model, oracle } = fleet;
    if (model.former !== undefined || size === model.listed.length) return;
    const former = (model.former = model.listed);
    model.listed = MACHINES.slice(0, size);
    model.expectedVotes = Math.max(model.expectedVotes, model.votes(model.listed));
    const added = model.listed.slice(former.length);
    oracle.forgot(added);
    const staying = former.slice(0, size);
    const reloads = fleet.setup.host === 'daemon';
    if (reloads) await fleet.reload(staying);
    fleet.start(added);
    if (reloads || (await this.roll(staying, 'stop', false))) await this.finishScaling();
  }

  /** Removes the nodes that are no longer listed, if all others serve. */
  async finishScaling(): Promise<void> {
    const { model, oracle } = this.fleet;
    if (model.former === undefined) return;
    const served = await this.workload.probe();
    if (!model.listed.every((node) => served.has(node))) return;
    const removed = model.former.slice(model.listed.length);
    await this.fleet.end(removed, 'stop');
    for (const node of removed) oracle.movesAside(node);
    model.former = undefined;
  }
}
