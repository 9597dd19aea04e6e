import type { GroupProcess, NodeId } from '@coterie/sdk';

/** A member of a process group. `pid` is the process id that the member gave when it joined. */
export type Process = GroupProcess;

/** Orders processes by node id and then by pid, as they are listed in a group (exec/cpg.c, do_proc_join). */
function compare(a: Process, b: Process): number {
  return a.nodeId - b.nodeId || a.pid - b.pid;
}

/** A named process group. It exists while at least one process in the ring belongs to it. */
export class Group {
  private sorted: readonly Process[] = [];
  /** The nodes that the processes run on. Each delivery looks up its sender here. */
  private nodes = new Set<NodeId>();

  /** @param name the group's name of up to 128 bytes, stored as one character per byte */
  constructor(readonly name: string) {}

  /** The processes in order of node id and pid. */
  get processes(): readonly Process[] {
    return this.sorted;
  }

  /** Returns whether the group contains a process that runs on the given node. */
  hasNode(nodeId: NodeId): boolean {
    return this.nodes.has(nodeId);
  }

  has(process: Process): boolean {
    return this.sorted.some((member) => compare(member, process) === 0);
  }

  /** Adds a process. Returns false if it is a member already. */
  add(process: Process): boolean {
    if (this.has(process)) return false;
    this.sorted = [...this.sorted, process].sort(compare);
    this.nodes.add(process.nodeId);
    return true;
  }

  /** Removes the processes for which `gone` is true, and returns them in order. */
  removeWhere(gone: (process: Process) => boolean): Process[] {
    const removed = this.sorted.filter(gone);
    this.sorted = this.sorted.filter((process) => !gone(process));
    this.nodes = new Set(this.sorted.map(({ nodeId }) => nodeId));
    return removed;
  }
}

/** This node's copy of all process groups in the ring. After synchronisation, every ring member holds the same copy. */
export class Groups implements Iterable<Group> {
  private readonly byName = new Map<string, Group>();

  [Symbol.iterator](): Iterator<Group> {
    return this.byName.values();
  }

  find(name: string): Group | undefined {
    return this.byName.get(name);
  }

  has(name: string, process: Process): boolean {
    return this.byName.get(name)?.has(process) ?? false;
  }

  /** Adds a process to a group. Returns false if it is a member already. */
  add(name: string, process: Process): boolean {
    const group = this.byName.get(name) ?? new Group(name);
    this.byName.set(name, group);
    return group.add(process);
  }

  /** Removes a process from a group. Returns false if it was not a member. */
  remove(name: string, process: Process): boolean {
    const group = this.byName.get(name);
    if (group === undefined) return false;
    const removed = group.removeWhere((member) => compare(member, process) === 0);
    if (group.processes.length === 0) this.byName.delete(name);
    return removed.length > 0;
  }

  /**
   * Removes all processes for which `gone` returns true. Returns the removed processes by group, with the groups sorted
   * by the bytes of their names.
   */
  removeWhere(gone: (process: Process, group: string) => boolean): Map<string, Process[]> {
    const changes = new Map<string, Process[]>();
    for (const name of [...this.byName.keys()].sort()) {
      const group = this.byName.get(name)!;
      const removed = group.removeWhere((process) => gone(process, name));
      if (removed.length > 0) changes.set(name, removed);
      if (group.processes.length === 0) this.byName.delete(name);
    }
    return changes;
  }
}
