import { paint } from '@coterie/cli-kit';
import { formatRing } from '@coterie/sdk';
import type { Ring } from '../status/ring.js';
import { within } from './deadline.js';
import { ADDRESS } from './corosync-conf.js';
import type { DevCluster } from './dev-cluster.js';
import { GroupMember } from './group-member.js';
import { RingWatch } from './ring-watch.js';

const GROUP = 'demo';
const MESSAGES = 3;
/** Milliseconds to wait for each step. A ring forms in about a second, but a busy machine can need much longer. */
const STEP_TIMEOUT = 45_000;

/** Shows a development cluster at work, step by step. */
export class Demo {
  private readonly watches: readonly RingWatch[];
  private readonly members: GroupMember[] = [];

  constructor(
    private readonly cluster: DevCluster,
    private readonly print: (line: string) => void,
  ) {
    this.watches = cluster.nodes.map(({ place }) => new RingWatch(place.nodeId, place.runDir));
  }

  /** Shows how the daemons form a ring, after their start. */
  async showRing(): Promise<void> {
    for (const { place, pid } of this.cluster.nodes) {
      this.print(
        `  node ${place.nodeId}  ${place.ports.map((port) => `${ADDRESS}:${port}`).join(' ')}  process ${pid}`,
      );
    }
    if (!this.cluster.showsRing)
      return this.print('Showing the ring needs the plugin @coterie/engine-quorum or @coterie/engine-cpg.');
    this.title('The ring forms');
    await this.ringIsComplete(this.watches);
  }

  /** Shows that all members of a process group receive all messages in the same order. */
  async showGroup(): Promise<void> {
    this.title(
      `A process group with a member on each node: each sends ${MESSAGES} messages at the same time`,
    );
    for (const { place } of this.cluster.nodes) await this.join(place.nodeId, place.runDir);
    await this.groupIsComplete();
    await Promise.all(this.members.map((member) => this.sendMessages(member)));
    const expected = this.members.length * MESSAGES;
    const received = await Promise.all(
      this.members.map(({ nodeId, messages }) =>
        within(
          STEP_TIMEOUT,
          `all ${expected} messages on node ${nodeId}`,
          messages.until((all) => all.length >= expected),
        ),
      ),
    );
    received.forEach((all, i) => this.print(`  node ${this.members[i]?.nodeId} received  ${all.join(' ')}`));
    const same = received.every((all) => all.join() === received[0]?.join());
    this.print(
      same ? paint.good('  the same order everywhere') : paint.bad('  the orders differ: this is a bug'),
    );
    if (!same) process.exitCode = 1;
  }

  /** Kills the last node and starts it again. */
  async showFailure(): Promise<void> {
    const victim = this.cluster.nodes.at(-1);
    if (victim === undefined || this.cluster.nodes.length < 2) return;
    const { nodeId, runDir } = victim.place;

    this.title(`Node ${nodeId} is killed (SIGKILL)`);
    await victim.kill();
    await this.members.pop()?.close();
    await this.ringIsComplete(this.watches.slice(0, -1));
    await this.groupIsComplete();
    this.print('  the group has lost its member on every node');

    victim.start();
    this.title(`Node ${nodeId} starts again, process ${victim.pid}`);
    await this.ringIsComplete(this.watches);
    await this.join(nodeId, runDir);
    await this.groupIsComplete();
    this.print('  its member is in the group again');
  }

  /** From now on, prints each change that the first running node sees. */
  async follow(): Promise<void> {
    await Promise.all(this.members.splice(0).map((member) => member.close()));
    this.watches.forEach(({ nodeId, view }, i) => {
      view.onChange((seen) => {
        if (this.watches.slice(0, i).some((before) => before.view.value !== undefined)) return;
        this.print(`  node ${nodeId} ${seen ? `sees ${show(seen)}` : 'is not responding'}`);
        if (seen) return;
        // The next node may have reported its new ring before this connection was found closed.
        const next = this.watches.find((each) => each.view.value !== undefined);
        if (next?.view.value?.members.includes(nodeId) === false)
          this.print(`  node ${next.nodeId} sees ${show(next.view.value)}`);
      });
    });
  }

  async close(): Promise<void> {
    for (const watch of this.watches) watch.close();
    await Promise.all(this.members.splice(0).map((member) => member.close()));
  }

  title(text: string): void {
    this.print('');
    this.print(paint.title(text));
  }

  /** Waits until exactly these nodes are in one ring. */
  private async ringIsComplete(watches: readonly RingWatch[]): Promise<void> {
    const started = performance.now();
    const ids = watches.map(({ nodeId }) => nodeId);
    const together = (view: Ring | undefined): boolean => view?.members.join() === ids.join();
    const what = `a ring of the nodes ${ids.join(', ')}`;
    for (const { view } of watches) await within(STEP_TIMEOUT, what, view.until(together));
    for (const { nodeId, view } of watches)
      if (view.value) this.print(`  node ${nodeId} sees ${show(view.value)}`);
    this.print(paint.quiet(`  after ${((performance.now() - started) / 1000).toFixed(1)} s`));
  }

  private async join(nodeId: number, runDir: string): Promise<void> {
    const joining = GroupMember.join(GROUP, nodeId, runDir);
    this.members.push(await within(STEP_TIMEOUT, `the new group member on node ${nodeId}`, joining));
  }

  /** Waits until every member knows all members, and no others. */
  private async groupIsComplete(): Promise<void> {
    const ids = this.members.map(({ nodeId }) => nodeId).join();
    for (const { nodeId, members } of this.members) {
      await within(
        STEP_TIMEOUT,
        `a group of the nodes ${ids}, seen from node ${nodeId}`,
        members.until((seen) => seen.join() === ids),
      );
    }
  }

  private async sendMessages(member: GroupMember): Promise<void> {
    for (let n = 1; n <= MESSAGES; n++) await member.send(`${member.nodeId}.${n}`);
  }
}

function show({ ring, members, quorate }: Ring): string {
  return `ring ${formatRing(ring)} of ${members.join(' ')}, ${quorate ? paint.good('quorate') : paint.warn('not quorate')}`;
}
