import { formatRing, value, type Clock, type Database, type NodeEvent, type NodeId } from '@coterie/contract';

/** How many changes the database has. */
const KEPT = 10;
/** Milliseconds from which a change of the wall clock is a step. */
const STEP = 1000;
const TIMES = /^runtime\.ring\.(started|members\.\d+|changes\.\d+\.at)$/;
const FIELDS = ['at', 'ring', 'members', 'joined', 'left', 'reason', 'code'] as const;

/**
 * Shows in the database since when this daemon runs and each member is in the ring, and the last changes of the members
 * with their reasons: `runtime.ring.*`. Times are milliseconds since the Unix epoch. They follow a step of the wall
 * clock, so that ages stay right.
 */
export class RingKeys {
  private members: readonly NodeId[] = [];
  /** The members that come to the next ring together with this node. Others may have left and come back. */
  private stayed: readonly NodeId[] = [];
  /** Why this node has left the last ring. Later steps only say how the next one came about. */
  private reason: { readonly why: string; readonly code?: string | undefined } | undefined;
  private changes = 0;
  /** The wall clock minus the monotonic clock, as the times in the database assume. */
  private offset: number;

  constructor(
    private readonly database: Database,
    private readonly clock: Clock,
  ) {
    this.offset = clock.wall() - clock.now();
    database.set('runtime.ring.started', time(clock.wall()));
  }

  follow(event: NodeEvent): void {
    // The links are reported once a second.
    if (event.kind === 'links' || event.kind === 'regular') this.followClock();
    if (event.kind === 'state' && event.state === 'gather') this.reason ??= event;
    if (event.kind === 'transitional')
      this.stayed = event.members.filter((node) => this.members.includes(node));
    if (event.kind !== 'regular') return;
    const { ring, members } = event;
    const at = this.clock.wall();
    const joined = members.filter((node) => !this.stayed.includes(node));
    const left = this.members.filter((node) => !this.stayed.includes(node));
    this.members = members;
    for (const node of left) this.database.delete(`runtime.ring.members.${node}`);
    for (const node of joined) this.database.set(`runtime.ring.members.${node}`, time(at));
    const prefix = `runtime.ring.changes.${++this.changes}`;
    const [all, came, went] = [members, joined, left].map((nodes) => value.string(nodes.join(' ')));
    const change = {
      at: time(at),
      ring: value.string(formatRing(ring)),
      members: all!,
      joined: came!,
      left: went!,
      reason: value.string(this.reason?.why ?? ''),
      code: value.string(this.reason?.code ?? ''),
    };
    for (const field of FIELDS) this.database.set(`${prefix}.${field}`, change[field]);
    for (const field of FIELDS) this.database.delete(`runtime.ring.changes.${this.changes - KEPT}.${field}`);
    this.reason = undefined;
  }

  private followClock(): void {
    const { clock, database } = this;
    const step = clock.wall() - clock.now() - this.offset;
    if (Math.abs(step) < STEP) return;
    this.offset += step;
    for (const key of database.keys('runtime.ring.').filter((each) => TIMES.test(each)))
      database.set(key, time(Number(database.get(key)?.value) + step));
  }
}

function time(at: number) {
  return value.u64(BigInt(Math.max(0, Math.floor(at))));
}
