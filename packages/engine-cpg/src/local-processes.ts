import type { Connection } from './connection.js';

const none: readonly Connection[] = [];

/** The connections of this node's processes, by their groups. */
export class LocalProcesses {
  /**
   * The connections by {@link identity}, from the join request until the leave is delivered or the connection ends. So a
   * process is in a group only once.
   */
  private readonly byIdentity = new Map<string, Connection>();
  /**
   * The connections that get the events of a group. A list is replaced and never changed, because an event may end a
   * connection.
   */
  private readonly byGroup = new Map<string, readonly Connection[]>();
  /** The connections whose joins have not been delivered yet. */
  private readonly pending = new Set<Connection>();

  get size(): number {
    return this.byIdentity.size;
  }

  find(group: string, pid: number): Connection | undefined {
    return this.byIdentity.get(identity(group, pid));
  }

  /** The connections that get the events of the group. */
  in(group: string): readonly Connection[] {
    return this.byGroup.get(group) ?? none;
  }

  joining(group: string): number {
    return [...this.pending].filter((connection) => connection.group === group).length;
  }

  add(connection: Connection): void {
    this.pending.add(connection);
    this.byIdentity.set(identity(connection.group, connection.pid), connection);
  }

  /** Starts to send events of its group to the connection. */
  attach(connection: Connection): void {
    this.pending.delete(connection);
    this.byGroup.set(connection.group, [...this.in(connection.group), connection]);
  }

  /** Stops sending events to the connection, and lets its process join the group again. */
  remove(connection: Connection): void {
    this.pending.delete(connection);
    const rest = this.in(connection.group).filter((other) => other !== connection);
    if (rest.length > 0) this.byGroup.set(connection.group, rest);
    else this.byGroup.delete(connection.group);
    const key = identity(connection.group, connection.pid);
    if (this.byIdentity.get(key) === connection) this.byIdentity.delete(key);
  }
}

/** A key for a process of this node in a group. */
export function identity(group: string, pid: number): string {
  return `${pid} ${group}`;
}
