import { CsError, type Session, type Sessions, type Stability } from '@coterie/sdk';
import { WriteFlag } from './wire.js';
import type { Responder } from './write-replies.js';

const IN_MEMORY = { durable: false };

/** Answers a request for a change when its outcome can no longer be lost. */
export class Answers {
  constructor(
    private readonly sessions: Sessions,
    private readonly stability: Stability,
  ) {}

  toSession(session: Session, request: number, result: CsError, durable: boolean, flags = 0): void {
    const client = this.sessions.client(session);
    if (client !== undefined) this.to(client, request, result, durable, flags);
  }

  to(client: Responder, request: number, result: CsError, durable: boolean, flags: number): void {
    const respond = () => client.respond(request, result);
    if (result === CsError.TRY_AGAIN || (flags & WriteFlag.soon) !== 0) respond();
    // A refusal, such as a conflict, reveals earlier changes. It is true only if these cannot be lost any more.
    else
      this.whenStable(
        client,
        request,
        durable,
        respond,
        result === CsError.OK ? CsError.TIMEOUT : CsError.TRY_AGAIN,
      );
  }

  /** Calls `respond` when the change cannot be lost any more. Answers with `unstable` if that stays uncertain. */
  whenStable(
    client: Responder,
    request: number,
    durable: boolean,
    respond: () => void,
    unstable: CsError = CsError.TIMEOUT,
  ): void {
    const tell = (stable: boolean) => (stable ? respond() : client.respond(request, unstable));
    this.stability.reached(tell, durable ? undefined : IN_MEMORY);
  }
}
