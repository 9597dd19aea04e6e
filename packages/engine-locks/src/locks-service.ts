import {
  ClientRouter,
  CoterieError,
  CsError,
  type HeldLock,
  inject,
  type Locks,
  type Owner,
  type Timer,
  Timers,
} from '@coterie/sdk';
import { isBusy, LocalLink, ServiceError, type Soon, soonOn } from '@coterie/sdk/client';
import { checkName } from './client/check-name.js';
import { checkArgument, checkOptions, onAbort } from '@coterie/sdk/portable';
import './errors.js';
import {
  Claim,
  Denied,
  Granted,
  LockEvent,
  LockRequest,
  Lost,
  LostReason,
  Mode,
  Release,
  SERVICE,
} from './wire.js';

const RETRY_MS = 100;

/** A request, from its beginning to the end of its work. */
interface Request {
  readonly name: string;
  readonly mode: number;
  readonly granted: () => void;
  readonly lost: (why: string, options?: ErrorOptions) => void;
  readonly failed: (error: unknown) => void;
  /** Its claim on the present connection. Undefined if it has yet to be sent. */
  number?: number | undefined;
  /** The fencing token, from the grant on. */
  fence?: bigint;
}

/** Locks for other plugins. They share one connection to the engine, as the parts of a program do. */
export class LocksService {
  private readonly soon: Soon;
  private readonly sender: Timer;
  private readonly unsent = new Set<Request>();
  private readonly claims = new Map<number, Request>();
  private link: LocalLink | undefined;
  private lastNumber = 0;

  constructor(
    @inject(ClientRouter) private readonly router: ClientRouter,
    @inject(Timers) timers: Timers,
  ) {
    this.soon = soonOn(timers);
    this.sender = timers.timer(() => this.send());
  }

  forOwner(owner: Owner): Locks {
    const ending = owner.signal;
    return { request: (name, work, options) => this.request(owner, ending, name, work, options) };
  }

  private async request<T>(
    owner: Owner,
    ending: AbortSignal,
    name: string,
    work: (lock: HeldLock) => T | Promise<T>,
    options: Parameters<Locks['request']>[2] = {},
  ): Promise<T> {
    checkName(name);
    checkArgument('work', work, 'function');
    const { mode = 'exclusive', signal } = checkOptions(options, {
      mode: ['exclusive', 'shared'],
      signal: 'signal',
    });
    signal?.throwIfAborted();
    const held = new AbortController();
    const lost = owner.bind('the signal of a lock', (why: string, options?: ErrorOptions) =>
      held.abort(new CoterieError('COTERIE_E_LOCK_LOST', `the lock ${name} is lost: ${why}`, options)),
    );
    let request!: Request;
    let workEnded: (() => void) | undefined;
    const grant = new Promise<void>((resolve, failed) => {
      const granted = (): void => {
        void owner.waitFor(new Promise<void>((ended) => (workEnded = ended)));
        resolve();
      };
      request = { name, mode: Mode[mode] ?? 0, granted, lost, failed };
    });
    const stop = onAbort(signal, () => request.failed(signal!.reason));
    this.queue(request, 0);
    const unwatch = onAbort(ending, () => {
      const cause = ending.reason as Error;
      // A rejection would make a caller spin that asks again after each error.
      if (request.fence === undefined) this.release(request);
      else lost(cause.message, { cause });
    });
    const cancel = owner.onEnd(() => this.release(request));
    try {
      await grant.finally(stop);
      return await work({
        get fence() {
          return request.fence!;
        },
        get signal() {
          // An owner waits longer for work that has asked for its signal, from which this one follows.
          void owner.signal;
          return held.signal;
        },
      });
    } finally {
      unwatch();
      cancel();
      this.release(request);
      workEnded?.();
    }
  }

  private queue(request: Request, delayMs: number): void {
    request.number = undefined;
    this.unsent.add(request);
    if (!this.sender.running) this.sender.start(delayMs);
  }

  private release(request: Request): void {
    const { number } = request;
    this.unsent.delete(request);
    if (number !== undefined && this.claims.delete(number))
      this.link?.ask(LockRequest.release, Release, { number, orphan: 0 }, () => undefined);
  }

  private send(): void {
    try {
      this.link ??= this.connect();
    } catch (error) {
      if (!isBusy(error)) for (const request of this.unsent) request.failed(error);
      else if (this.unsent.size > 0) this.sender.start(RETRY_MS);
      return;
    }
    for (const request of this.unsent) {
      const number = (request.number = ++this.lastNumber);
      const { name, mode } = request;
      this.claims.set(number, request);
      this.link.ask(LockRequest.claim, Claim, { number, signal: 0n, mode, flags: 0, name }, (error) => {
        if (error !== CsError.OK) request.failed(refused(error, name));
      });
    }
    this.unsent.clear();
  }

  private connect(): LocalLink {
    const link = new LocalLink(this.router, SERVICE, this.soon, ({ message }) => {
      this.link = undefined;
      for (const number of this.claims.keys()) this.lose(number, message);
    });
    for (const event of [LockEvent.granted, LockEvent.renumbered])
      link.on(event, Granted, ({ number, fence }) => {
        const request = this.claims.get(number);
        if (request === undefined) return;
        request.fence = fence;
        if (event === LockEvent.granted) request.granted();
      });
    link.on(LockEvent.denied, Denied, ({ number }) => {
      const request = this.claims.get(number);
      request?.failed(refused(CsError.NO_RESOURCES, request.name));
    });
    link.on(LockEvent.lost, Lost, ({ number, reason }) =>
      this.lose(
        number,
        reason === LostReason.stolen ? 'a program has stolen it' : 'this part of the cluster has lost quorum',
      ),
    );
    return link;
  }

  /** A request that has not had its lock yet asks again. */
  private lose(number: number, why: string): void {
    const request = this.claims.get(number);
    if (request === undefined) return;
    this.claims.delete(number);
    if (request.fence === undefined) this.queue(request, RETRY_MS);
    else request.lost(why);
  }
}

function refused(error: number, name: string): ServiceError {
  return new ServiceError('COTERIE_E_CLIENT_REQUEST', error, `the lock ${name}`);
}
