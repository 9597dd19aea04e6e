import type { ApplyOptions } from '../../client.js';
import { connectAdmin } from './admin.js';
import { entryFor, keyfileToShare, mustFollowNodelist, type Applicant } from './applicant.js';
import { nodesOf, withNode, withVotes, withoutNode, type ListedNode } from './conf-text.js';
import type { Admission } from './invitations.js';
import { contentOf } from './node-files.js';
import { nodeView, type NodeView } from './node-view.js';
import { refusal, waitFor } from './refusal.js';
import { fingerprintOf } from './token.js';

/** Milliseconds for the cluster to follow a step. A node that stops may first hand over its state. */
const TIMEOUT = 60_000;
const READY_TIMEOUT = 15_000;

/**
 * Changes the nodelist through the daemon of this machine. A node has no vote while it comes or goes, like a learner in
 * Raft. So the cluster has its quorum after every step, also between one node and two, and wherever a command is killed.
 */
export class Membership implements Admission {
  constructor(private readonly runDir: string) {}

  /** Where this node can be reached. Throws if the cluster could not admit a node. */
  async host(): Promise<{ address: string; fingerprint: string }> {
    const text = await this.read();
    const key = keyOf(text);
    await this.apply(text, text, { dryRun: true });
    const { node } = await nodeView(this.runDir);
    const address = nodesOf(text).find(({ id }) => id === node)?.addresses[0];
    if (address === undefined)
      throw refusal(`the configuration of this machine has no address for node ${node}`);
    return { address, fingerprint: fingerprintOf(key) };
  }

  async list(applicant: Applicant): Promise<{ node: number; text: string; key: Buffer }> {
    const text = await this.read();
    const key = keyOf(text);
    const entry = entryFor(text, applicant);
    if (!nodesOf(text).some(({ id }) => id === entry.id)) {
      const { members } = await this.ready();
      const absent = nodesOf(text).filter(({ id }) => !members.includes(id));
      const down = absent.find(({ votes }) => votes > 0);
      if (down !== undefined)
        throw refusal(
          `node ${down.id} is down, and could not catch up with a ring that has new nodes: start or remove it first`,
        );
      // The others are interrupted joins, which get the new file when they are repeated.
      await this.apply(text, withNode(text, entry), { force: absent.length > 0 });
    }
    return { node: entry.id, text: await this.read(), key };
  }

  async promote(node: number): Promise<void> {
    await waitFor(TIMEOUT, async () =>
      (await this.inRing(node)) ? undefined : `node ${node} is not in the ring`,
    );
    const text = await this.read();
    if (nodesOf(text).find(({ id }) => id === node)?.votes !== 0) return;
    await this.apply(text, withVotes(text, node, 1));
    await this.votersFollow(node, true);
  }

  /** @param which the id or the name of a node */
  async remove(which: string): Promise<{ node: ListedNode; stopped: boolean }> {
    const text = await this.read();
    const nodes = nodesOf(text);
    const node =
      nodes.find(({ id }) => `${id}` === which) ?? nodes.find(({ name }) => name !== '' && name === which);
    if (node === undefined)
      throw refusal(
        `the nodelist has no node "${which}", only: ${nodes.map(({ id, name }) => `${id} ${name}`.trim()).join(', ')}`,
      );
    const view = await this.ready();
    if (node.id === view.node) throw refusal(`this is node ${node.id}: run the command on a node that stays`);
    await this.apply(text, withoutNode(text, node.id), { dryRun: true });

    const running = view.members.includes(node.id);
    if (running) {
      if (node.votes > 0) await this.apply(text, withVotes(text, node.id, 0));
      await this.votersFollow(node.id, false);
      await using admin = await connectAdmin(this.runDir);
      await admin.stop(node.id);
      await waitFor(TIMEOUT, async () =>
        (await this.inRing(node.id))
          ? `node ${node.id} has not stopped`
          : (await nodeView(this.runDir)).waiting,
      );
    }
    const latest = await this.read();
    await this.apply(latest, withoutNode(latest, node.id));
    await this.votersFollow(node.id, false);
    return { node, stopped: running };
  }

  /** The voters of replicated state follow the nodelist by joint consensus, for which the node may still be needed. */
  private votersFollow(node: number, voting: boolean): Promise<void> {
    return waitFor(TIMEOUT, async () => {
      const { waiting, voters } = await nodeView(this.runDir);
      const followed = voters.every((ids) => ids.includes(node) === voting);
      return (
        waiting ??
        (followed
          ? undefined
          : `node ${node} is ${voting ? 'not yet' : 'still'} a voter of the replicated state`)
      );
    });
  }

  /** Outlasts a change of the ring, but not a loss of quorum. */
  private async ready(): Promise<NodeView> {
    await waitFor(READY_TIMEOUT, async () => {
      const { node, waiting } = await nodeView(this.runDir);
      return waiting && `node ${node} is not ready, so nothing was changed: ${waiting}`;
    });
    return nodeView(this.runDir);
  }

  private async inRing(node: number): Promise<boolean> {
    return (await nodeView(this.runDir)).members.includes(node);
  }

  private async read(): Promise<string> {
    await using admin = await connectAdmin(this.runDir);
    const { path, text, owner } = await admin.read();
    if (owner !== undefined) throw refusal(`${path} belongs to ${owner}: add and remove nodes there`);
    mustFollowNodelist(text);
    return text;
  }

  private async apply(base: string, text: string, options: ApplyOptions = {}): Promise<void> {
    await using admin = await connectAdmin(this.runDir);
    await admin.apply(text, { base, ...options }).catch((cause: Error) => {
      // That flag is one of "config apply".
      throw refusal(cause.message.replaceAll(' (--force overrides this)', ''), cause);
    });
  }
}

function keyOf(text: string): Buffer {
  const keyfile = keyfileToShare(text);
  const key = contentOf(keyfile);
  if (key === undefined) throw refusal(`the key ${keyfile} does not exist`);
  return key;
}
