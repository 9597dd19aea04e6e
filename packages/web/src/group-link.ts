/* A Socket.IO server's membership in its process group, across the loss of its connection to the node. */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { decode, encode } from './codec.js';
import type { Audience, Loss } from './operation-log.js';
import { Sequences, type Envelope, type Gap } from './sequences.js';

const REJOIN_MS = 200;
const POLL_MS = 10;
/** A node that has restarted is alone on its ring at first. Messages wait up to this long for the other nodes. */
const MERGE_TIMEOUT_MS = 10_000;
/** Without an answer to the question about a gap, the link assumes that the operations addressed all clients. */
const ANSWER_TIMEOUT_MS = 3000;
/** Well below the 64 MiB that a connection queues. */
const MAX_UNCONFIRMED_BYTES = 32 * 2 ** 20;
const CONNECTION_ERRORS: readonly unknown[] = ['COTERIE_E_CLIENT_LOST', 'COTERIE_E_CLIENT_CLOSED'];
const FINAL_ERRORS: readonly unknown[] = ['COTERIE_E_MEMBER_ENDED', 'COTERIE_E_CLIENT_CLOSED'];

export interface Process {
  readonly nodeId: number;
  readonly pid: number;
}

/** The part of `CpgClient` that the adapter uses. It is declared here so that this package depends only on the SDK. */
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

export interface LinkOptions {
  /** Whether a failed first join is repeated like the later ones. Otherwise it rejects `starting`. */
  readonly retriesFirstJoin: boolean;
  /** Returns the clients on which a message acts, and which must not miss it, or undefined if it acts on none. */
  audienceOf(message: object): Audience | undefined;
  /** Returns whether one of the current clients was connected at this time, by `Date.now`. */
  hadClients(time: number): boolean;
}

export interface LinkEvents {
  message(message: unknown, from: Process): void;
  left(process: Process): void;
  joined(): void;
  /** The times of the losses are by `Date.now`. */
  missed(losses: readonly Loss[]): void;
  ended(): void;
}

/** A question and its answer are for one link each, and no adapter receives them. */
interface Message extends Envelope {
  readonly question?: { readonly to: string; readonly before: number; readonly known: Gap['known'] };
  readonly answer?: { readonly to: string; readonly question: number; readonly losses: readonly Loss[] };
}

export class GroupLink {
  /** Resolves when the link has joined its group. Undefined afterwards. */
  starting: Promise<void> | undefined;
  private readonly sequences = new Sequences();
  /** What to do with the answer to each open question, by its sequence number. */
  private readonly questions = new Map<number, (losses?: readonly Loss[]) => void>();
  /** The events that wait for these answers, because a client must not receive what follows an operation it has missed. */
  private readonly held: (() => void)[] = [];
  /** The messages that the group has not delivered back yet, by their sequence numbers. */
  private readonly unconfirmed = new Map<number, Buffer>();
  private unconfirmedBytes = 0;
  /** The messages up to this sequence number are no longer in `unconfirmed`. */
  private forgotten = 0;
  private pid = 0;
  private members: readonly Process[] = [];
  /** Undefined while messages wait. */
  private group: Awaited<ReturnType<Groups['join']>> | undefined;
  private isOverflowing = false;
  private hasEnded = false;

  constructor(
    groups: Groups | PromiseLike<Groups>,
    private readonly name: string,
    private readonly options: LinkOptions,
    private readonly events: LinkEvents,
  ) {
    this.starting = this.start(groups);
    this.starting.then(
      () => (this.starting = undefined),
      () => this.end(),
    );
  }

  /** The other processes in the group. Undefined while the link waits for its node, and so cannot know them. */
  get others(): readonly Process[] | undefined {
    return this.hasEnded ? [] : this.group && this.members.filter(({ pid }) => pid !== this.pid);
  }

  /** @throws TypeError if the message is not JSON */
  send(message: object): void {
    if (this.hasEnded) return;
    const data = encode({ ...message, ...this.sequences.next() });
    this.sequences.commit(this.options.audienceOf(message));
    this.unconfirmed.set(this.sequences.sent, data);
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
    this.resume(await (this.options.retriesFirstJoin ? this.joinPatiently(groups) : this.join(groups)));
    this.stayJoined(groups)
      .catch(() => undefined)
      .finally(() => this.end());
  }

  /** A membership ends with its connection, as when a daemon restarts, or another process takes the member over. */
  private async stayJoined(groups: Groups): Promise<void> {
    let group = this.group!;
    while ((await group.closed) !== undefined) {
      this.group = undefined;
      const spannedNodes = this.spansNodes();
      for (const process of this.members) this.pass(() => this.events.left(process));
      group = await this.joinPatiently(groups);
      await until(() => !spannedNodes || this.spansNodes(), MERGE_TIMEOUT_MS);
      this.resume(group);
      if (spannedNodes || this.members.length > 1) this.events.missed([[null, null, 0, Infinity]]);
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
      pid: (this.pid = randomInt(1, 2 ** 31)),
      onDeliver: (data, from) => guarded(`a message of node ${from.nodeId}`, () => this.receive(data, from)),
      onConfiguration: ({ members = [], joined, left }) =>
        guarded('a change of the group', () => {
          this.members = members;
          for (const process of left) this.pass(() => this.events.left(process));
          if (joined.length === 0) return;
          this.sequences.metAt = Date.now();
          this.pass(() => this.events.joined());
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
    const { sequences } = this;
    const message = decode(data) as Message;
    const { origin, sequence, question, answer } = message;
    if (origin === sequences.origin) this.forget(() => this.forgotten < sequence);
    if (sequences.isDuplicate(message)) return;
    const gap = sequences.accept(message, this.options.audienceOf(message));
    if (gap !== undefined && this.options.hadClients(gap.time)) this.ask(message, gap);
    if (question?.to === sequences.origin) {
      const losses = sequences.log.lossesOf(new Map(question.known), question.before);
      this.send({ answer: { to: origin, question: sequence, losses } });
    } else if (answer?.to === sequences.origin) this.questions.get(answer.question)?.(answer.losses);
    else if (origin !== sequences.origin && !question && !answer)
      this.pass(() => this.events.message(message, from), `a message of node ${from.nodeId}`);
  }

  /** Asks the sender of the message that has revealed a gap whom the missed operations addressed. */
  private ask({ origin, sequence }: Envelope, { time, known }: Gap): void {
    const everybody: Loss[] = [[null, null, 0, time]];
    const [number, askedAt] = [this.sequences.sent + 1, Date.now()];
    const settle = (losses?: readonly Loss[]): void => {
      // The answer was written between the question and now, so these times err on the side of a reconnect.
      const dated = losses?.map(([nsp, room, first, last]): Loss => {
        return [nsp, room, askedAt + first - 1, Math.min(time, Date.now() + last)];
      });
      clearTimeout(timer);
      this.questions.delete(number);
      guarded('a reconnect of clients', () => this.events.missed(dated ?? everybody));
      if (this.questions.size === 0) for (const event of this.held.splice(0)) event();
    };
    const timer = setTimeout(settle, ANSWER_TIMEOUT_MS).unref();
    this.questions.set(number, settle);
    this.send({ question: { to: origin, before: sequence, known } });
  }

  private pass(event: () => void, what = 'a change of the group'): void {
    if (this.questions.size > 0) this.held.push(() => guarded(what, event));
    else guarded(what, event);
  }

  /** Drops the oldest messages. It counts instead of iterating, because a Map's iterator rescans deleted entries. */
  private forget(dropsMore: () => boolean): void {
    while (this.unconfirmed.size > 0 && dropsMore()) {
      this.unconfirmedBytes -= this.unconfirmed.get(++this.forgotten)!.length;
      this.unconfirmed.delete(this.forgotten);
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

export async function until(condition: () => boolean, timeoutMs: number): Promise<void> {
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
