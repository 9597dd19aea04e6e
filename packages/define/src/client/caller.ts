import { attempt, CoterieError, CsError, type Timer } from '@coterie/contract';
import {
  copyError,
  isBusy,
  isLost,
  RECONNECT_DELAY_MS,
  ReconnectPolicy,
  ServiceError,
  withEffect,
} from '@coterie/contract/client';
import { Calls, contextOf, type ClientOptions } from './calls.js';
import { ContextLink } from './context-link.js';
import type { EngineDescription } from '../definition/spec.js';
import type { ClientHost } from './host.js';
import { NO_VALUE } from '../handlers/query-job.js';
import {
  Again,
  ANSWER_UNDER_KEY,
  AnswerBatch,
  Attach,
  CallBatch,
  encodeKeyedCommand,
  EventBatch,
  EventId,
  Guarded,
  inBatches,
  isIdempotencyKey,
  Leave,
  Listen,
  MIGRATE_LINE,
  Missed,
  NO_OP_CALL,
  RequestId,
  WINDOW,
  withIdentity,
} from '../wire/index.js';
import { QuerySender } from './query-sender.js';
import { ResendDelay } from './resend-delay.js';
import type { Subscriptions } from './subscriptions.js';
import { writeValue } from '../wire/values.js';

const MAX_PENDING_CALLS = 100_000;
/** Limits the commands in flight, because a refusal makes the client resend them all. */
const MAX_SENT_CHARS = 2 * 1024 * 1024;

const NO_QUORUM = 'the node has no quorum, or its ring changes';
/** The answer to a blocked query does not say which of the two it waits for. */
const NO_INDEX = 'an index is being built, or a table is being cleared';
const NO_SPACE = 'too many members cannot write to their disks';
const REFUSALS: Readonly<Record<number, string>> = {
  [CsError.NOT_SUPPORTED]: 'durable state needs a state folder, a plugin with stores and a quorum provider',
  [CsError.NO_SPACE]: NO_SPACE,
  [CsError.ACCESS]: 'this user may only read',
};

/**
 * The client's side of the protocol. It attaches its id to each connection, through the ring, and then sends
 * its commands in numbered batches. After any refusal or lost connection it attaches again, and resends all
 * unanswered commands: see `Callers`. A {@link QuerySender} sends its queries over the same connection.
 */
export class Caller {
  private readonly commands = new Calls(({ signal }) => this.countSignal(signal, -1));
  private readonly querySender: QuerySender;
  private readonly queries: Calls;
  private readonly signals = new Map<AbortSignal, number>();
  private readonly queryNames: ReadonlySet<string>;
  private readonly policy = ReconnectPolicy.unbounded();
  private readonly resendDelay = new ResendDelay();
  private id: string;
  /** Whether an attach with {@link id} has succeeded, so that the members should know it. */
  private known = false;
  private link: ContextLink | undefined;
  private phase: 'idle' | 'connecting' | 'open' | 'attaching' | 'attached' | 'closed' = 'idle';
  private connected = false;
  private flushing = false;
  /** What the calls wait for. */
  private waitReason: string | undefined;
  private readonly pause: Timer;
  private readonly expiry: Timer;
  private expiresAt = Infinity;

  constructor(
    private readonly engine: EngineDescription,
    private readonly host: ClientHost,
    private readonly subscriptions: Subscriptions,
    private readonly timeout: number,
    private readonly failWhenBlocked: boolean,
    private readonly callSites: boolean,
  ) {
    this.queryNames = new Set(engine.queries);
    this.id = host.id();
    this.pause = host.timer(() => this.flush());
    this.querySender = new QuerySender(host, {
      ended: ({ signal }) => this.countSignal(signal, -1),
      flush: () => this.flush(),
      flushSoon: () => this.flushSoon(),
      waitForQuorum: () => this.wait(NO_QUORUM),
      pause: () => this.wait(this.waitReason),
      waitForDisks: () => void (this.waitReason = NO_SPACE),
      waitForIndex: (query) => {
        if (this.evict(this.queries, query, NO_INDEX)) return false;
        this.waitReason = NO_INDEX;
        return true;
      },
    });
    this.queries = this.querySender.queries;
    this.expiry = host.timer(() => this.expire());
  }

  get isClosed(): boolean {
    return this.phase === 'closed';
  }

  call(name: string, args: readonly unknown[], options: ClientOptions): Promise<unknown> {
    const value = options.inline === true ? this.resultOf(name, args, options) : NO_VALUE;
    if (value !== NO_VALUE) return Promise.resolve(value);
    const site = this.callSites ? new Error() : undefined;
    return new Promise((resolve, reject) => {
      const { commands } = this;
      const { timeout = this.timeout, signal, independent = false } = options;
      const line = this.admit(name, args, options);
      const deadline = this.host.now() + timeout;
      const call = {
        name,
        line,
        context: contextOf(options),
        options,
        timeout,
        deadline,
        signal,
        site,
        after: independent ? 0 : commands.last,
        unresolvedSends: 0,
        resolve,
        reject: (error: Error): void => {
          this.host.failed?.(error);
          reject(error);
        },
      };
      if (this.queryNames.has(name)) this.querySender.add(call, independent);
      else commands.add(call);
      this.countSignal(signal, 1);
      if (deadline < this.expiresAt) {
        this.expiresAt = deadline;
        this.expiry.start(timeout);
      }
      this.flushSoon();
    });
  }

  watch(
    name: string,
    args: readonly unknown[],
    options: ClientOptions,
  ): AsyncIterableIterator<unknown, undefined> {
    const { signal } = options;
    return this.subscriptions.live.watch(
      this.admit(name, args, options),
      signal,
      () => this.aborted(name, signal!),
      contextOf(options),
    );
  }

  /** Sends the node the current list of events that the client listens to. */
  subscribe(): void {
    const { names } = this.subscriptions;
    this.querySender.listenBarrier.listening(names);
    this.link?.send(RequestId.listen, Listen, { events: names });
    this.flushSoon();
  }

  async close(): Promise<void> {
    const { link, phase } = this;
    this.phase = 'closed';
    this.setLink(undefined);
    this.pause.stop();
    this.expiry.stop();
    this.fail(this.closed());
    this.subscriptions.end(undefined);
    this.host.waiting(0, false);
    this.host.end?.();
    if (phase === 'attached') link?.send(RequestId.leave, Leave, undefined);
    await link?.close();
  }

  private setLink(link: ContextLink | undefined): void {
    this.link = link;
    this.querySender.connected(link);
    this.subscriptions.live.connected(link);
  }

  /**
   * The fast path for an inline query that has nothing to wait for. On any failure, the query takes the
   * normal path.
   */
  private resultOf(
    name: string,
    args: readonly unknown[],
    { linearizable, signal, identity, independent }: ClientOptions,
  ): unknown {
    const { reads } = this.querySender;
    const mustWait = this.commands.size > 0 && independent !== true;
    if (reads === undefined || mustWait || this.isClosed || !this.queryNames.has(name)) return NO_VALUE;
    const line =
      linearizable === true || signal?.aborted === true
        ? undefined
        : attempt(() => withIdentity(identity, writeValue([name, ...args])));
    return line === undefined ? NO_VALUE : reads.resultOf(line, name);
  }

  private admit(name: string, args: readonly unknown[], options: ClientOptions): string {
    try {
      if (this.phase === 'closed') throw this.closed();
      if (options.signal?.aborted === true) throw this.aborted(name, options.signal);
      if (this.commands.size + this.queries.size < MAX_PENDING_CALLS)
        return withIdentity(options.identity, this.lineOf(name, args, options));
      throw new CoterieError(
        'COTERIE_E_CLIENT_OVERFLOW',
        `${this.engine.name}: ${MAX_PENDING_CALLS} calls wait already`,
      );
    } catch (cause) {
      if (cause instanceof CoterieError) throw withEffect(cause, false);
      const message = `${this.engine.name}.${name}: ${(cause as Error).message}`;
      throw withEffect(new CoterieError('COTERIE_E_CALL_INVALID', message, { cause }), false);
    }
  }

  private lineOf(name: string, args: readonly unknown[], options: ClientOptions): string {
    const { idempotencyKey: key, idempotencyExpires: expires } = options;
    const call = writeValue([name, ...args]);
    if (key === undefined || this.queryNames.has(name)) return call;
    // `migrate` is idempotent by itself, and nodes recognise it only without a key.
    if (call === MIGRATE_LINE) return call;
    if (!isIdempotencyKey(key)) throw new TypeError('idempotencyKey must be a string of 1 to 255 characters');
    return encodeKeyedCommand({ call, key, expires });
  }

  private flushSoon(): void {
    if (this.isClosed) return;
    this.host.waiting(this.commands.size + this.queries.size, this.subscriptions.any);
    if (!this.flushing) this.host.soon(this.flushed);
    this.flushing = true;
  }

  private readonly flushed = (): void => {
    this.flushing = false;
    this.flush();
  };

  private flush(): void {
    const { link, commands, queries, subscriptions, phase } = this;
    if (phase === 'closed') return;
    this.host.waiting(commands.size + queries.size, subscriptions.any);
    if (this.pause.running) return;
    if (link === undefined) {
      const wanted = commands.size + queries.size > 0 || subscriptions.wantsConnection;
      if (phase === 'idle' && wanted) this.connect();
      return;
    }
    if (phase === 'attached') this.sendCommands(link);
    else if (phase === 'open' && commands.size > 0) this.attach(link);
    this.querySender.send(link, commands.floor);
  }

  private sendCommands(link: ContextLink): void {
    const { commands } = this;
    const { floor } = commands;
    const end = Math.min(commands.last + 1, floor + WINDOW);
    const first = commands.unsent;
    const lines: string[] = [];
    const contexts: string[] = [];
    while (commands.unsent < end && commands.sentChars < MAX_SENT_CHARS) {
      const call = commands.get(commands.unsent++);
      lines.push(call?.line ?? NO_OP_CALL);
      contexts.push(call?.context ?? '');
      if (call === undefined) continue;
      call.unresolvedSends++;
      commands.sentChars += call.line.length;
    }
    inBatches(lines, (text, from, to) =>
      link.send(
        RequestId.calls,
        CallBatch,
        { firstCall: first + from, oldestPending: floor, lines: text },
        contexts.slice(from, to),
      ),
    );
  }

  private attach(link: ContextLink): void {
    this.phase = 'attaching';
    link.ask(RequestId.attach, Attach, { callerId: this.id, mustBeKnown: this.known }, (error) => {
      if (this.link !== link) return;
      this.phase = error === CsError.OK ? 'attached' : 'open';
      if (error === CsError.OK) {
        this.known = true;
        this.waitReason = undefined;
        this.commands.rewind();
      } else if (error === CsError.NOT_EXIST) this.sessionExpired();
      else if (error === CsError.TRY_AGAIN) this.wait(NO_QUORUM);
      else {
        const what = `${this.engine.name}: ${REFUSALS[error] ?? 'the node refuses commands'}`;
        // A command that may have run keeps waiting, because it gets its answer if the disks have room in time.
        this.commands.fail(({ unresolvedSends }) =>
          error === CsError.NO_SPACE && unresolvedSends > 0
            ? undefined
            : new ServiceError('COTERIE_E_CLIENT_REQUEST', error, what),
        );
        if (this.commands.size > 0) this.wait(NO_SPACE);
      }
      this.flush();
    });
  }

  /** The members no longer know which calls have run, so no call that was sent is retried. */
  private sessionExpired(): void {
    const { commands } = this;
    let lastInDoubt = 0;
    for (let number = commands.floor; number <= commands.last; number++)
      if ((commands.get(number)?.unresolvedSends ?? 0) > 0) lastInDoubt = number;
    const message = 'the cluster has forgotten this caller, and whether the command has run';
    commands.fail(({ name }, number) =>
      number > lastInDoubt
        ? undefined
        : new CoterieError('COTERIE_E_CALL_UNANSWERED', `${this.engine.name}.${name}: ${message}`),
    );
    this.id = this.host.id();
    this.known = false;
  }

  private connect(): void {
    this.phase = 'connecting';
    this.host.connect({
      opened: (link) => this.opened(new ContextLink(link)),
      ended: (reason) => this.ended(reason),
    });
  }

  private opened(link: ContextLink): void {
    if (this.phase === 'closed') return void link.close();
    const { commands, subscriptions, connected } = this;
    this.phase = 'open';
    this.connected = true;
    this.waitReason = undefined;
    link.on(EventId.answers, AnswerBatch, ({ firstCall, lines }) => {
      const answers = lines.split('\n');
      answers.forEach((line, at) =>
        line === ANSWER_UNDER_KEY ? this.recall(firstCall + at) : commands.answer(firstCall + at, line),
      );
      this.flushSoon();
    });
    link.on(EventId.again, Again, ({ firstCall, refusedCalls, waitReason }) => {
      for (let number = firstCall; number < firstCall + Math.min(refusedCalls, WINDOW); number++) {
        const call = commands.get(number);
        if (call !== undefined) call.unresolvedSends--;
      }
      if (this.phase !== 'attached') return;
      this.phase = 'open';
      if (waitReason === undefined || !this.evict(commands, firstCall, waitReason))
        this.wait(waitReason ?? NO_QUORUM);
      else this.flushSoon();
    });
    link.on(EventId.emitted, EventBatch, ({ lines }) => subscriptions.receive(lines));
    link.on(EventId.missed, Missed, () => subscriptions.resync());
    link.on(EventId.guarded, Guarded, () => subscriptions.setNodeHasGuard(true));
    subscriptions.setNodeHasGuard(false);
    this.setLink(link);
    if (subscriptions.any) this.subscribe();
    this.flush();
    if (connected) subscriptions.resync();
  }

  /** Resends a command that has taken effect, to fetch the answer stored under its idempotency key. */
  private recall(number: number): void {
    const call = this.commands.take(number);
    if (call === undefined) return;
    const reject = (cause: Error): void => {
      const message = `${this.engine.name}.${call.name}: it has taken effect, but its answer has not arrived`;
      call.reject(withEffect(new CoterieError('COTERIE_E_CALL_UNANSWERED', message, { cause }), true));
    };
    this.commands.add({ ...call, reject });
    this.countSignal(call.signal, 1);
  }

  /**
   * With `failWhenBlocked`, fails a blocked call and the other calls of its name that cannot have run.
   * Returns false if the call has to keep waiting.
   */
  private evict(calls: Calls, blocked: number, reason: string): boolean {
    if (!this.failWhenBlocked) return false;
    const { name } = calls.get(blocked) ?? {};
    if (name === undefined) return true;
    calls.fail((call) =>
      call.name === name && call.unresolvedSends === 0
        ? new CoterieError('COTERIE_E_CALL_BLOCKED', `${this.engine.name}.${name}: ${reason}`)
        : undefined,
    );
    return calls.get(blocked) === undefined;
  }

  private ended(reason: Error): void {
    if (this.phase === 'closed') return;
    const now = this.host.now();
    if (this.link !== undefined) this.policy.lost(now);
    this.setLink(undefined);
    this.phase = 'idle';
    const isTransient = isBusy(reason) || isLost(reason);
    if (!this.policy.retries(reason, now)) {
      this.fail(reason);
      this.subscriptions.end(reason);
    }
    if (isTransient) this.wait(reason.message, RECONNECT_DELAY_MS);
    this.host.waiting(this.commands.size + this.queries.size, isTransient && this.subscriptions.any);
  }

  private wait(waitReason: string | undefined, milliseconds = this.resendDelay.next(this.host.now())): void {
    this.waitReason = waitReason;
    if (!this.pause.running) this.pause.start(milliseconds);
  }

  private expire(): void {
    const { commands, queries, engine } = this;
    const now = this.host.now();
    const why = this.waitReason === undefined ? '' : `: ${this.waitReason}`;
    this.expiresAt = Infinity;
    for (const calls of [commands, queries])
      calls.fail(({ name, deadline, timeout }) => {
        if (deadline > now) return void (this.expiresAt = Math.min(this.expiresAt, deadline));
        return new CoterieError(
          'COTERIE_E_CALL_TIMEOUT',
          `${engine.name}.${name}: no answer within ${timeout / 1000} s${why}`,
        );
      });
    // Each round scans all calls, so the more calls are pending, the rarer the rounds.
    if (this.expiresAt < Infinity)
      this.expiry.start(Math.ceil(Math.max(this.expiresAt - now, (commands.size + queries.size) / 1000)));
    this.flush();
  }

  /** A signal has one listener, however many calls wait with it. */
  private countSignal(signal: AbortSignal | undefined, change: 1 | -1): void {
    if (signal === undefined) return;
    const count = (this.signals.get(signal) ?? 0) + change;
    if (count > 0) {
      this.signals.set(signal, count);
      signal.addEventListener('abort', this.onAbort);
    } else {
      this.signals.delete(signal);
      signal.removeEventListener('abort', this.onAbort);
    }
  }

  private readonly onAbort = (): void => {
    for (const calls of [this.commands, this.queries])
      calls.fail(({ name, signal }) => (signal?.aborted === true ? this.aborted(name, signal) : undefined));
    this.flushSoon();
  };

  private aborted(name: string, { reason }: AbortSignal): CoterieError {
    return new CoterieError('COTERIE_E_CALL_ABORTED', `${this.engine.name}.${name}: the call was aborted`, {
      cause: reason,
    });
  }

  private fail(reason: Error): void {
    for (const calls of [this.commands, this.queries])
      calls.fail(({ name }) =>
        reason instanceof CoterieError ? copyError(reason, `${this.engine.name}.${name}`) : reason,
      );
  }

  private closed(): CoterieError {
    return new CoterieError('COTERIE_E_CLIENT_CLOSED', 'the client was closed');
  }
}
