import type { Connection } from './connection.js';

const none: readonly Connection[] = [];

/** The connections of this node's processes, by their groups. */
export class LocalProcesses {
  /**
   * The connections by {@link identity}, from the join request to the end of the connection. So a process can join a
   * group only once.
   */
  private readonly byIdentity = new Map<string, Connection>();
  /**
   * The connections that get the events of a group. A list is replaced and never changed, because an event may end a
   * connection.
   */
  private readonly byGroup = new Map<string, readonly Connection[]>();
  /** The connections whose joins have not been delivered yet, by group. */
  private readonly pending = new Map<string, Set<Connection>>();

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
    return this.pending.get(group)?.size ?? 0;
  }

  add(connection: Connection): void {
    this.pending.set(
      connection.group,
      (this.pending.get(connection.group) ?? new Set<Connection>()).add(connection),
    );
    this.byIdentity.set(identity(connection.group, connection.pid), connection);
  }

  /** Starts to send events of its group to the connection. */
  attach(connection: Connection): void {
    this.endJoin(connection);
    this.byGroup.set(connection.group, [...this.in(connection.group), connection]);
  }

  /** Stops sending events to the connection. Its process still cannot join the group again. */
  detach(connection: Connection): void {
    const rest = this.in(connection.group).filter((other) => other !== connection);
    if (rest.length > 0) this.byGroup.set(connection.group, rest);
    else this.byGroup.delete(connection.group);
  }

  remove(connection: Connection): void {
    this.endJoin(connection);
    this.detach(connection);
    const key = identity(connection.group, connection.pid);
    if (this.byIdentity.get(key) === connection) this.byIdentity.delete(key);
  }

  private endJoin(connection: Connection): void {
    const pending = this.pending.get(connection.group);
    if (pending?.delete(connection) === true && pending.size === 0) this.pending.delete(connection.group);
  }
}

/** A key for a process of this node in a group. */
export function identity(group: string, pid: number): string {
  return `${pid} ${group}`;
}
