/* A Socket.IO server's membership in its process group, across the loss of its connection to the node. */
import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { decode, encode } from './codec.js';

const REJOIN_MS = 200;
const POLL_MS = 10;
/** A node that has restarted is alone on its ring at first. Messages wait up to this long for the other nodes. */
const MERGE_TIMEOUT_MS = 10_000;
const INTRODUCTION_TIMEOUT_MS = 1000;
/** Well below the 64 MiB that a connection queues. */
const MAX_UNCONFIRMED_BYTES = 32 * 2 ** 20;
const CONNECTION_ERRORS: readonly unknown[] = ['COTERIE_E_CLIENT_LOST', 'COTERIE_E_CLIENT_CLOSED'];
const FINAL_ERRORS: readonly unknown[] = ['COTERIE_E_MEMBER_ENDED', 'COTERIE_E_CLIENT_CLOSED'];

export interface Process {
  readonly nodeId: number;
  readonly pid: number;
}

/** What the adapter needs of a `CpgClient`, so that this package depends on the SDK alone. */
export interface Groups {
  join(
    name: string,
    options: {
      pid: number;
      onDeliver(data: Uint8Array, from: Process): void;
      onConfiguration(event: {
        members?: readonly Process[];
        joined: readonly Process[];
        left: readonly Process[];
      }): void;
    },
  ): Promise<{ send(data: Uint8Array): Promise<void> | undefined; readonly closed: Promise<unknown> }>;
}

/** The fields that a link adds to each message. Messages of 0.1.7 lack them. */
interface Envelope {
  /** The sending link's random id. With `sequence`, it lets receivers drop a message that was sent twice. */
  readonly origin: string;
  readonly sequence: number;
  /** The time since the link's previous broadcast. A receiver that has never heard this link has missed that one. */
  readonly idleMs?: number;
}

export interface LinkEvents {
  message(message: unknown, from: Process): void;
  left(process: Process): void;
  joined(): void;
  /** The clients that were connected at this time, by `Date.now`, may have missed a broadcast. */
  missed(time: number): void;
  ended(): void;
}

export class GroupLink {
  /** Resolves when the link has joined its group, and has heard the other processes. Undefined afterwards. */
  starting: Promise<void> | undefined;
  private readonly origin = randomBytes(9).toString('base64url');
  /** The messages that the group has not delivered back yet, by their sequence numbers. */
  private readonly unconfirmed = new Map<number, Buffer>();
  private unconfirmedBytes = 0;
  private sequence = 0;
  private broadcastAt: number | undefined;
  /** The last sequence number of each origin. */
  private readonly delivered = new Map<string, number>();
  private members: readonly Process[] = [];
  private readonly unheard = new Set<number>();
  /** Undefined while messages wait. */
  private group: Awaited<ReturnType<Groups['join']>> | undefined;
  private startedAt = Infinity;
  private isOverflowing = false;
  private hasEnded = false;

  /** @param groups if it is a promise, a failed first join is repeated like the later ones */
  constructor(
    groups: Groups | PromiseLike<Groups>,
    private readonly name: string,
    private readonly events: LinkEvents,
  ) {
    this.starting = this.start(groups);
    this.starting.then(
      () => (this.starting = undefined),
      () => this.end(),
    );
  }

  /** @throws TypeError if the message is not JSON */
  send(message: object, isBroadcast: boolean): void {
    if (this.hasEnded) return;
    const now = performance.now();
    const idleMs = this.broadcastAt && Math.floor(now - this.broadcastAt);
    const data = encode({ ...message, origin: this.origin, sequence: ++this.sequence, idleMs });
    if (isBroadcast) this.broadcastAt = now;
    this.unconfirmed.set(this.sequence, data);
    this.unconfirmedBytes += data.length;
    if (this.group !== undefined) void this.transmit(data);
    if (this.unconfirmedBytes <= MAX_UNCONFIRMED_BYTES) return;
    this.forget(() => this.unconfirmedBytes > MAX_UNCONFIRMED_BYTES);
    if (this.group === undefined && !this.isOverflowing)
      warn('messages will not reach the other replicas', 'too many have waited for the node');
    this.isOverflowing = this.group === undefined;
  }

  private async start(given: Groups | PromiseLike<Groups>): Promise<void> {
    const groups = await given;
    this.resume(await (groups === given ? this.join(groups) : this.joinPatiently(groups)));
    this.startedAt = Date.now();
    this.stayJoined(groups)
      .catch(() => undefined)
      .finally(() => this.end());
    if (groups === given) return;
    for (const { pid } of this.members) this.unheard.add(pid);
    await until(() => this.members.every(({ pid }) => !this.unheard.has(pid)), INTRODUCTION_TIMEOUT_MS);
  }

  /** A membership ends with its connection, as when a daemon restarts, or another process takes the member over. */
  private async stayJoined(groups: Groups): Promise<void> {
    let group = this.group!;
    while ((await group.closed) !== undefined) {
      this.group = undefined;
      const spannedNodes = this.spansNodes();
      for (const process of this.members) this.events.left(process);
      group = await this.joinPatiently(groups);
      await until(() => !spannedNodes || this.spansNodes(), MERGE_TIMEOUT_MS);
      this.resume(group);
      if (spannedNodes || this.members.length > 1) this.events.missed(Infinity);
    }
  }

  private async joinPatiently(groups: Groups): ReturnType<Groups['join']> {
    for (let failures = 1; ; failures++) {
      try {
        return await this.join(groups);
      } catch (error) {
        if (FINAL_ERRORS.includes((error as { code?: string }).code)) throw error;
        if (failures === MERGE_TIMEOUT_MS / REJOIN_MS) warn('broadcasts to the other replicas wait', error);
      }
      await sleep(REJOIN_MS, undefined, { ref: false });
    }
  }

  private join(groups: Groups): ReturnType<Groups['join']> {
    this.members = [];
    return groups.join(this.name, {
      pid: randomInt(1, 2 ** 31),
      onDeliver: (data, from) => guarded(`a message of node ${from.nodeId}`, () => this.receive(data, from)),
      onConfiguration: ({ members = [], joined, left }) =>
        guarded('a change of the group', () => {
          this.members = members;
          for (const process of left) this.events.left(process);
          if (joined.length > 0) this.events.joined();
        }),
    });
  }

  private resume(group: NonNullable<typeof this.group>): void {
    this.group = group;
    for (const data of this.unconfirmed.values()) void this.transmit(data);
  }

  private async transmit(data: Buffer): Promise<void> {
    try {
      await this.group!.send(data);
    } catch (error) {
      // After a lost connection, the message is sent again.
      if (!CONNECTION_ERRORS.includes((error as { code?: string }).code))
        warn('a message has not reached the other replicas', error);
    }
  }

  private receive(data: Uint8Array, from: Process): void {
    const message = decode(data) as Partial<Envelope>;
    const { origin, sequence = 0, idleMs } = message;
    this.unheard.delete(from.pid);
    if (origin === this.origin) return this.forget((each) => each <= sequence);
    if (origin !== undefined) {
      const last = this.delivered.get(origin);
      if (last !== undefined && sequence <= last) return;
      this.delivered.set(origin, sequence);
      if (last === undefined && idleMs !== undefined)
        this.events.missed(Math.min(this.startedAt, Date.now() - idleMs));
    }
    this.events.message(message, from);
  }

  private forget(isDropped: (sequence: number) => boolean): void {
    for (const [sequence, { length }] of this.unconfirmed) {
      if (!isDropped(sequence)) return;
      this.unconfirmed.delete(sequence);
      this.unconfirmedBytes -= length;
    }
  }

  private spansNodes(): boolean {
    return this.members.some(({ nodeId }) => nodeId !== this.members[0]!.nodeId);
  }

  private end(): void {
    this.hasEnded = true;
    this.forget(() => true);
    this.events.ended();
  }
}

async function until(condition: () => boolean, timeoutMs: number): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!condition() && performance.now() < deadline) await sleep(POLL_MS, undefined, { ref: false });
}

/** All replicas get the same events, so one uncaught exception would end them all, with the data in their memory. */
export function guarded(what: string, handle: () => void): void {
  try {
    handle();
  } catch (error) {
    warn(`${what} has failed`, error);
  }
}

export function warn(what: string, cause: unknown): void {
  process.emitWarning(`Socket.IO: ${what}: ${String(cause)}`);
}
