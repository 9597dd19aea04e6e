import type { ApplyOptions } from '../../client.js';
import { connectAdmin } from './admin.js';
import { entryFor, keyfileToShare, mustFollowNodelist, type Applicant } from './applicant.js';
import { nodesOf, withNode, withVotes, withoutNode, type ListedNode } from '../../conf-text.js';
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
 * Raft. So the cluster has its quorum after every step, also between one node and two, and wherever a command is
 * killed.
 */
export class Membership implements Admission {
  constructor(private readonly runDir: string) {}

  /** Where this node can be reached. Throws if the cluster could not admit a node. */
  async host(): Promise<{ address: string; fingerprint: string }> {
    const text = await this.read();
    const key = keyOf(text);
    await this.apply(text, text, { dryRun: true });
    const { node, members } = await this.ready();
    const advice = adviceOnAbsent(text, members);
    if (advice !== undefined) throw refusal(`a join would cost quorum. ${advice}`);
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
      // Nodes without a vote are interrupted joins, which get the new file when they are repeated.
      const absent = nodesOf(text).filter(({ id }) => !members.includes(id));
      const force = absent.length > 0 && absent.every(({ votes }) => votes === 0);
      await this.apply(text, withNode(text, entry), { force });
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

  /** @param which ids or names. Returns the nodes in that order */
  async remove(which: readonly string[]): Promise<{ node: ListedNode; stopped: boolean }[]> {
    const text = await this.readOwn();
    const ids = new Set(which.map((each) => nodeNamed(text, each).id));
    const nodes = [...ids].map((id) => nodeNamed(text, `${id}`));
    const view = await this.ready();
    if (ids.has(view.node)) throw refusal(`this is node ${view.node}: run the command on a node that stays`);
    const running = nodes.filter(({ id }) => view.members.includes(id));
    // For absent nodes alone, the apply checks quorum under any rules.
    if (running.length > 0) mustFollowNodelist(text);
    const absent = [...ids].filter((id) => !view.members.includes(id));
    // For quorum, a node without a vote is as good as unlisted.
    const result = running.reduce((each, { id }) => withVotes(each, id, 0), absent.reduce(withoutNode, text));
    await this.apply(text, result, { dryRun: true }).catch((cause: Error) => {
      const advice = adviceOnAbsent(result, view.members, [...ids]);
      throw advice === undefined ? cause : refusal(`${cause.message}\n${advice}`, cause);
    });

    // In one step: with only some of them unlisted, the others may still be a majority.
    await this.unlist(absent);
    for (const node of running) {
      await this.retire(node);
      await this.unlist([node.id]);
    }
    return nodes.map((node) => ({ node, stopped: running.includes(node) }));
  }

  /** Takes the vote of a running node, and stops it. */
  private async retire({ id, votes }: ListedNode): Promise<void> {
    const text = await this.readOwn();
    if (votes > 0) await this.apply(text, withVotes(text, id, 0));
    await this.votersFollow(id, false);
    await using admin = await connectAdmin(this.runDir);
    await admin.stop(id);
    await waitFor(TIMEOUT, async () =>
      (await this.inRing(id)) ? `node ${id} has not stopped` : (await nodeView(this.runDir)).waiting,
    );
  }

  private async unlist(ids: readonly number[]): Promise<void> {
    if (ids.length === 0) return;
    const text = await this.readOwn();
    await this.apply(text, ids.reduce(withoutNode, text));
    for (const id of ids) await this.votersFollow(id, false);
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
      return (
        waiting &&
        `node ${node} is not ready, so nothing was changed: ${waiting}. If nodes are lost for good, run: coterie force`
      );
    });
    return nodeView(this.runDir);
  }

  private async inRing(node: number): Promise<boolean> {
    return (await nodeView(this.runDir)).members.includes(node);
  }

  private async read(): Promise<string> {
    const text = await this.readOwn();
    mustFollowNodelist(text);
    return text;
  }

  private async readOwn(): Promise<string> {
    await using admin = await connectAdmin(this.runDir);
    const { path, text, owner } = await admin.read();
    if (owner !== undefined) throw refusal(`${path} belongs to ${owner}: add and remove nodes there`);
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

function nodeNamed(text: string, which: string): ListedNode {
  const nodes = nodesOf(text);
  const node =
    nodes.find(({ id }) => `${id}` === which) ?? nodes.find(({ name }) => name !== '' && name === which);
  if (node !== undefined) return node;
  const known = nodes.map(({ id, name }) => `${id} ${name}`.trim()).join(', ');
  throw refusal(`the nodelist has no node "${which}", only: ${known}`);
}

/**
 * What to do if the members lack a majority of this nodelist; undefined if they have it.
 * @param removing the nodes that the operator has named already
 */
function adviceOnAbsent(
  text: string,
  members: readonly number[],
  removing: readonly number[] = [],
): string | undefined {
  const nodes = nodesOf(text);
  const absent = nodes.filter(({ id }) => !members.includes(id));
  const sum = (list: readonly ListedNode[]): number => list.reduce((all, { votes }) => all + votes, 0);
  if (absent.length === 0 || 2 * sum(absent) < sum(nodes)) return undefined;
  const ids = absent.map(({ id }) => id);
  return `Start node ${ids.join(', ')}. If that is not possible, run: coterie cluster remove ${[...removing, ...ids].join(' ')}`;
}

function keyOf(text: string): Buffer {
  const keyfile = keyfileToShare(text);
  const key = contentOf(keyfile);
  if (key === undefined) throw refusal(`the key ${keyfile} does not exist`);
  return key;
}
