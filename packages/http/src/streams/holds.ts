import type { IncomingMessage } from 'node:http';
import type { Grants } from '../access/grants.js';
import type { Principal } from '../access/principal.js';
import { HOLD_BYTES, identityBytes } from '../footprint.js';
import type { ServedEngine } from '../served-engine.js';
import type { Usage } from '../usage.js';
import { UserStreams } from './user-streams.js';

/**
 * Keeps the request of a stream, or of a client on one, to check its credential again. That takes memory of its user.
 */
export class Holds {
  private readonly users: UserStreams;

  constructor(
    engine: ServedEngine,
    private readonly usage: Usage,
    private readonly grants: Grants,
  ) {
    this.users = new UserStreams(engine);
  }

  /**
   * Calls `end` later if the credential no longer holds. Returns the function that releases the request.
   * @param bytes the memory that only this hold keeps
   * @throws Refusal
   */
  hold(
    request: IncomingMessage,
    principal: Principal,
    bytes: number,
    end: (reason: unknown) => void,
  ): () => void {
    const { auth } = principal;
    const releases = [this.usage.take('streamMemory', auth?.id, HOLD_BYTES + bytes + identityBytes(auth, 1))];
    releases.push(this.grants.hold(request, principal, end));
    if (auth !== undefined) releases.push(this.users.add(auth.id, (reason) => end(reason)));
    return () => releases.splice(0).forEach((release) => release());
  }
}
