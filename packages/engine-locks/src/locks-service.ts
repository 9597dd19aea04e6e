import {
  ClientRouter,
  CoterieError,
  CsError,
  type HeldLock,
  inject,
  type Locks,
  type Timer,
  Timers,
} from '@coterie/sdk';
import { isBusy, LocalLink, ServiceError, type Soon, soonOn } from '@coterie/sdk/client';
import { onAbort } from '@coterie/sdk/portable';
import './errors.js';
import {
  Claim,
  Denied,
  Granted,
  LockEvent,
  LockRequest,
  LONGEST_NAME,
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
  readonly granted: (lock: HeldLock) => void;
  readonly failed: (error: unknown) => void;
  /** Its claim on the present connection. Undefined if it has yet to be sent. */
  number?: number | undefined;
  /** Set from the grant on. */
  held?: AbortController;
}

/** Locks for other plugins. They share one connection to the engine, as the parts of a program do. */
export class LocksService implements Locks {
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

  async request<T>(
    name: string,
    work: (lock: HeldLock) => T | Promise<T>,
    { mode = 'exclusive', signal }: Parameters<Locks['request']>[2] = {},
  ): Promise<T> {
    if (Buffer.byteLength(name) > LONGEST_NAME) throw refused(CsError.NAME_TOO_LONG, name);
    signal?.throwIfAborted();
    let request!: Request;
    const grant = new Promise<HeldLock>(
      (granted, failed) => (request = { name, mode: Mode[mode] ?? 0, granted, failed }),
    );
    const stop = onAbort(signal, () => request.failed(signal!.reason));
    this.queue(request, 0);
    try {
      return await work(await grant.finally(stop));
    } finally {
      this.release(request);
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
    link.on(LockEvent.granted, Granted, ({ number, fence }) => {
      const request = this.claims.get(number);
      request?.granted({ fence, signal: (request.held = new AbortController()).signal });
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
    if (request.held === undefined) this.queue(request, RETRY_MS);
    else
      request.held.abort(new CoterieError('COTERIE_E_LOCK_LOST', `the lock ${request.name} is lost: ${why}`));
  }
}

function refused(error: number, name: string): ServiceError {
  return new ServiceError('COTERIE_E_CLIENT_REQUEST', error, `the lock ${name.slice(0, LONGEST_NAME)}`);
}
