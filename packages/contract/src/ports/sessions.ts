import type { Infer } from '../codec/codec.js';
import { u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import type { Client } from './clients.js';
import { token } from './token.js';

/**
 * Identifies a program's connection on all members. `life` is the engine's incarnation: it differs with each start,
 * because a restarted node reuses client ids for other programs.
 */
export const Session = struct({ node: u32, life: u32, client: u32 });
export type Session = Infer<typeof Session>;

export function sameSession(a: Session, b: Session): boolean {
  return a.client === b.client && a.node === b.node && a.life === b.life;
}

/**
 * Tracks ownership, for engines whose programs own something on all members. A session begins with {@link of}. It ends
 * when the program disconnects, or when its node leaves the ring or was partitioned from the members whose state wins.
 * In the last two cases the executive closes the connection. Only for service numbers from 64 on.
 */
export interface Sessions {
  /** The session of a program of this node. */
  of(client: Client): Session;
  /** The program with this session, if it is connected to this node. */
  client(session: Session): Client | undefined;
  /**
   * Calls `listener` on every member, at the same point in the total order, when sessions have ended: those for which
   * `ended` returns true. If only one has ended, `only` names it, which saves a search: see `BySession`.
   */
  onEnd(listener: (ended: (session: Session) => boolean, only?: Session) => void): void;
}
export const Sessions = token<Sessions>('Sessions');
