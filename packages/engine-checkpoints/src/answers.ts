import { CsError, type Session, type Sessions, type Stability } from '@coterie/sdk';
import { Version, WriteFlag } from './wire.js';
import type { Responder } from './write-replies.js';

const IN_MEMORY = { durable: false };

/** The result of a change. That of a write which has succeeded is its version. */
type Outcome = CsError | { readonly version: number };

/** Answers a request for a change when its outcome can no longer be lost. */
export class Answers {
  constructor(
    private readonly sessions: Sessions,
    private readonly stability: Stability,
  ) {}

  toSender(
    message: { session: Session; flags?: number },
    request: number,
    result: CsError,
    durable: boolean,
  ): void {
    const client = this.sessions.client(message.session);
    if (client !== undefined) this.to(client, request, result, durable, message.flags ?? 0);
  }

  to(client: Responder, request: number, outcome: Outcome, durable: boolean, flags: number): void {
    if (outcome === CsError.TRY_AGAIN || (flags & WriteFlag.soon) !== 0)
      return respond(client, request, outcome);
    // A refusal, such as a conflict, reveals earlier changes. It is true only if these cannot be lost any more.
    const isRefusal = typeof outcome === 'number' && outcome !== CsError.OK;
    const unstable = isRefusal ? CsError.TRY_AGAIN : CsError.TIMEOUT;
    const tell = (stable: boolean) => respond(client, request, stable ? outcome : unstable);
    this.stability.reached(tell, durable ? undefined : IN_MEMORY);
  }
}

/** Answers at once. @param client undefined if the program is on another node */
export function respond(client: Responder | undefined, request: number, outcome: Outcome): void {
  if (typeof outcome === 'number') client?.respond(request, outcome);
  else client?.respond(request, CsError.OK, Version, outcome);
}
