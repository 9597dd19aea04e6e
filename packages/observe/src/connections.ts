import { value, type Database, type DatabaseValue } from '@coterie/contract';

/** What a connection has done so far. */
export class ConnectionCounts {
  /** Requests that its engine has taken. */
  requests = 0;
  responses = 0;
  /** Events sent to the client. */
  dispatched = 0;
  /** Requests with an unknown id or an invalid body. */
  invalid = 0;
  /** Requests that had to wait for room. */
  overload = 0;
  /** How often the connection was paused or resumed. */
  flowControls = 0;
  paused = false;
}

/** The parts of a connection that are shown in the database. */
export interface CountedConnection {
  /** Unique among this daemon's connections, and never used again. */
  readonly id: number;
  /** -1: unknown. */
  readonly pid: number;
  /** The client has left much unread. */
  readonly behind: boolean;
  readonly counts: ConnectionCounts;
}

/** The keys of a connection with corosync's names and types (stats.c, cs_ipcs_conn_stats). */
const shown: Record<string, (connection: CountedConnection) => DatabaseValue> = {
  dispatched: ({ counts }) => value.u64(BigInt(counts.dispatched)),
  flow_control: ({ counts }) => value.u32(counts.paused ? 1 : 0),
  flow_control_count: ({ counts }) => value.u64(BigInt(counts.flowControls)),
  invalid_request: ({ counts }) => value.u64(BigInt(counts.invalid)),
  overload: ({ counts }) => value.u64(BigInt(counts.overload)),
  queueing: ({ behind }) => value.i32(behind ? 1 : 0),
  requests: ({ counts }) => value.u64(BigInt(counts.requests)),
  responses: ({ counts }) => value.u64(BigInt(counts.responses)),
};

/** Shows in the database what the connections of clients have done: `stats.ipcs.service<number>.<pid>.<id>.*`. */
export class ConnectionKeys {
  private readonly prefixes = new Map<CountedConnection, string>();
  /** The number of connections that have ended. */
  closings = 0;

  /** @param nameOf returns the name of the program with this pid, or an empty string */
  constructor(
    private readonly database: Database,
    private readonly nameOf: (pid: number) => string,
  ) {}

  opened(connection: CountedConnection, service: number): void {
    const { id, pid } = connection;
    const prefix = `stats.ipcs.service${service}.${pid}.0x${id.toString(16)}.`;
    this.prefixes.set(connection, prefix);
    this.database.set(`${prefix}procname`, value.string(this.nameOf(pid)));
    this.show(connection, prefix);
  }

  closed(connection: CountedConnection): void {
    this.closings++;
    const prefix = this.prefixes.get(connection);
    if (prefix === undefined) return;
    this.prefixes.delete(connection);
    for (const name of ['procname', ...Object.keys(shown)]) this.database.delete(prefix + name);
  }

  refresh(): void {
    for (const [connection, prefix] of this.prefixes) this.show(connection, prefix);
  }

  clear(): void {
    for (const { counts } of this.prefixes.keys())
      Object.assign(counts, new ConnectionCounts(), { paused: counts.paused });
    this.refresh();
  }

  private show(connection: CountedConnection, prefix: string): void {
    for (const [name, read] of Object.entries(shown)) this.database.set(prefix + name, read(connection));
  }
}
