import type { Cluster, NodeId, SyncView, Synchroniser, View } from '@coterie/sdk';
import type { Address } from './client-messages.js';
import type { Groups, Process } from './groups.js';
import { DownList, JoinList, Reason, RingMessage } from './ring-messages.js';

/** Callbacks that report the results of synchronisation, so that the engine can pass them on to its clients. */
export interface SynchronisationEvents {
  /** Reports processes that have joined or left a group. It is called once for each group and each kind of change. */
  changed(group: string, joined: readonly Address[], left: readonly Address[]): void;
  /**
   * Reports the nodes that have left the ring. It is called once, before any call of {@link changed}.
   * @param processes the processes that ran on these nodes, by group
   */
  nodesLeft(nodes: ReadonlySet<NodeId>, processes: ReadonlyMap<string, readonly Process[]>): void;
  /** Called when the new view takes effect, after all changes to groups have been reported. */
  activated(view: View): void;
}

/**
 * Makes the ring members agree on the groups after the ring has changed (exec/cpg.c, cpg_sync_*).
 *
 * Each node sends a join list, which names its own processes. Each node then removes the processes of nodes that have
 * left, and adds the processes of nodes that have joined. Finally, it removes the processes that ended while it was
 * separated from their node.
 */
export class GroupSynchroniser implements Synchroniser {
  /** The ring members of the most recently activated view. */
  private members: readonly NodeId[] = [];
  /** The view that is being synchronised. */
  private view: SyncView | undefined;
  private downListSent = false;
  /**
   * The nodes that belonged to the last activated view, but were missing from at least one of this node's later rings.
   */
  private readonly departed = new Set<NodeId>();
  /** The join lists that have arrived since {@link init}, by sending node. */
  private readonly joinLists = new Map<NodeId, JoinList['processes']>();
  /**
   * For each process that has joined or left since {@link init}, whether it is a member now. The processes are
   * identified by {@link key}. These changes take precedence over the join lists, which may be older.
   */
  private readonly isMember = new Map<string, boolean>();

  constructor(
    private readonly cluster: Cluster,
    private readonly groups: Groups,
    private readonly events: SynchronisationEvents,
  ) {}

  /**
   * Begins a synchronisation. A node counts as departed if it has been missing from any ring since the last activation,
   * even if it is back now, because it may have told its clients that this node's processes have left.
   */
  init(view: SyncView): void {
    this.view = view;
    this.downListSent = false;
    this.forget();
    const together = new Set(view.transitional);
    for (const member of this.members) {
      if (!together.has(member) && member !== this.cluster.nodeId) this.departed.add(member);
    }
  }

  process(): 'done' | 'again' {
    if (!this.downListSent) {
      const downList = { oldMembers: this.members.length, nodes: [...this.departed].sort((a, b) => a - b) };
      if (!this.cluster.multicast(RingMessage.DOWN_LIST, DownList, downList)) return 'again';
      this.downListSent = true;
    }
    const processes = this.localProcesses();
    if (processes.length === 0) return 'done';
    return this.cluster.multicast(RingMessage.JOIN_LIST, JoinList, { processes }) ? 'done' : 'again';
  }

  activate(): void {
    const { view } = this;
    if (view === undefined) return;
    this.members = view.members;
    this.view = undefined;
    this.removeDeparted();
    this.addListed();
    this.removeUnlisted();
    this.departed.clear();
    this.forget();
    this.events.activated(view);
  }

  abort(): void {
    this.view = undefined;
  }

  /**
   * Records a node's join list. A list from an aborted synchronisation may arrive first, so a later list replaces it.
   */
  listed(from: NodeId, processes: JoinList['processes']): void {
    this.joinLists.set(from, processes);
  }

  /** Records that the ring has delivered the join or the leave of a process. */
  processChanged(group: string, process: Process, isMember: boolean): void {
    if (this.view !== undefined) this.isMember.set(key(group, process), isMember);
  }

  private localProcesses(): JoinList['processes'] {
    const processes: { pid: number; group: string }[] = [];
    for (const group of this.groups) {
      for (const { nodeId, pid } of group.processes) {
        if (nodeId === this.cluster.nodeId) processes.push({ pid, group: group.name });
      }
    }
    return processes.sort((a, b) => a.pid - b.pid);
  }

  private removeDeparted(): void {
    const gone = ({ nodeId }: Process) => this.departed.has(nodeId);
    this.events.nodesLeft(this.departed, this.groups.removeWhere(gone));
  }

  private addListed(): void {
    const changes = new Map<string, Process[]>();
    for (const [group, process] of this.latestFirst()) {
      if (process.nodeId === this.cluster.nodeId || this.isMember.get(key(group, process)) === false)
        continue;
      if (!this.groups.add(group, process)) continue;
      const added = changes.get(group);
      if (added === undefined) changes.set(group, [process]);
      else added.push(process);
    }
    for (const group of [...changes.keys()].sort()) {
      this.events.changed(group, addresses(changes.get(group) ?? [], Reason.NODE_UP), []);
    }
  }

  /**
   * Removes processes that have ended while this node was paused or partitioned (exec/cpg.c,
   * joinlist_remove_zombie_pi_entries).
   */
  private removeUnlisted(): void {
    const listed = new Set(Array.from(this.latestFirst(), ([group, process]) => key(group, process)));
    const isAlive = (id: string): boolean => this.isMember.get(id) ?? listed.has(id);
    const gone = (process: Process, group: string) =>
      process.nodeId !== this.cluster.nodeId && !isAlive(key(group, process));
    for (const [group, processes] of this.groups.removeWhere(gone)) {
      this.events.changed(group, [], addresses(processes, Reason.PROCESS_DOWN));
    }
  }

  /** Yields the processes of all join lists in reverse order, which is the order in which corosync reports them. */
  private *latestFirst(): Generator<[group: string, process: Process]> {
    for (const [nodeId, processes] of [...this.joinLists].reverse()) {
      for (let i = processes.length - 1; i >= 0; i--) {
        const { group, pid } = processes[i]!;
        yield [group, { nodeId, pid }];
      }
    }
  }

  private forget(): void {
    this.joinLists.clear();
    this.isMember.clear();
  }
}

function addresses(processes: readonly Process[], reason: number): Address[] {
  return processes.map(({ nodeId, pid }) => ({ nodeId, pid, reason }));
}

function key(group: string, { nodeId, pid }: Process): string {
  return `${nodeId} ${pid} ${group}`;
}
