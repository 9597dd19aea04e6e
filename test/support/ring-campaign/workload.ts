import type { NodeId } from '@coterie/sdk';
import { CpgProgram, Prng, QuorumProgram, type SimulatedCluster } from '@coterie/testkit';
import type { Traffic } from './script.js';

export const groups = ['red', 'blue'] as const;
/** The average length of a burst, in rounds. */
const BURST = 20;
/** A program stops sending while this many of its messages, or bytes of them, have not come back. */
const MAX_BACKLOG = { messages: 40, bytes: 100_000 };

/**
 * The programs that use the cluster during a schedule. Each node runs one program in each process group, and one
 * program that tracks quorum. A program that ends is restarted.
 */
export class Workload {
  readonly programs = new Map<string, CpgProgram>();
  readonly watchers = new Map<NodeId, QuorumProgram>();
  private nextPid = 1000;
  private sending = true;
  private inBurst = true;
  private readonly random: Prng;

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly talk: Traffic,
    private readonly safe = 0,
  ) {
    this.random = new Prng(talk.seed);
    this.tick();
  }

  get members(): readonly CpgProgram[] {
    return [...this.programs.values()].filter(({ state }) => state === 'joined');
  }

  /** Makes all programs stop sending, and makes them read without delay. Programs that end are still restarted. */
  rest(): void {
    this.sending = false;
    for (const { client } of this.programs.values()) client.read(0);
  }

  /** Whether every program has joined its group, and a quorum watcher is connected on every node. */
  get complete(): boolean {
    return this.cluster.nodes.every(
      ({ id }) => groups.every((group) => this.member(id, group)) && this.watchers.get(id)?.client.connected,
    );
  }

  /** Whether every member has received the last message of every member of its group. */
  get heardAll(): boolean {
    const { members } = this;
    return members.every(({ group, heardLast }) =>
      members.every((from) => from.group !== group || heardLast.get(from.pid) === from.sent),
    );
  }

  /** Returns the node's program in this group, or undefined if that program has not joined the group. */
  member(node: NodeId, group: string): CpgProgram | undefined {
    const program = this.programs.get(`${node} ${group}`);
    return program?.state === 'joined' ? program : undefined;
  }

  private tick(): void {
    this.burst();
    for (const { id } of this.cluster.nodes) {
      this.restart(id);
      for (const group of groups) {
        const program = this.programs.get(`${id} ${group}`);
        if (this.inBurst && program !== undefined && this.random.chance(this.talk.chance)) this.send(program);
      }
    }
    this.cluster.schedule.after(this.talk.every, () => this.tick());
  }

  private burst(): void {
    const { share } = this.talk;
    const ends = 1 / BURST;
    if (!this.sending) this.inBurst = false;
    else if (!this.inBurst) this.inBurst = this.random.chance((ends * share) / (1 - share));
    else if (share < 1) this.inBurst = !this.random.chance(ends);
  }

  private send(program: CpgProgram): void {
    const returned = program.heardLast.get(program.pid) ?? 0;
    const most = Math.min(MAX_BACKLOG.messages, Math.ceil(MAX_BACKLOG.bytes / this.talk.size));
    if (program.sent - returned >= most) return;
    const safe = this.safe > 0 && program.group === 'blue' && this.random.chance(this.safe);
    program.say(this.random.below(this.talk.size), safe);
  }

  private restart(id: NodeId): void {
    const node = this.cluster.alive(id);
    if (node === undefined || node.process.paused || !node.synchronised) return;
    for (const group of groups) {
      const key = `${id} ${group}`;
      const before = this.programs.get(key);
      if (before === undefined || before.state === 'gone')
        this.programs.set(key, new CpgProgram(this.cluster, node, group, this.nextPid++));
    }
    if (!this.watchers.get(id)?.client.connected)
      this.watchers.set(id, new QuorumProgram(this.cluster, node));
  }
}
