import type { Infer } from '../codec/codec.js';
import { u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import type { Client } from './clients.js';
import { token } from './token.js';

/**
 * The connection of a program, as all members know it. `life` is another number each time the engine starts, because a
 * restarted node has other programs under the same ids.
 */
export const Session = struct({ node: u32, life: u32, client: u32 });
export type Session = Infer<typeof Session>;

export function sameSession(a: Session, b: Session): boolean {
  return a.client === b.client && a.node === b.node && a.life === b.life;
}

/**
 * Who owns what, for engines whose programs own something on all members. A session begins with {@link of}. It ends when
 * the program disconnects, or when its node leaves the ring or was apart from the members whose state counts. In the last
 * case the executive closes the connection. Only for services from 64 on.
 */
export interface Sessions {
  /** The session of a program of this node. */
  of(client: Client): Session;
  /** The program with this session, if it is connected to this node. */
  client(session: Session): Client | undefined;
  /**
   * Calls `listener` on every member at the same place in the order when sessions have ended: those for which `ended`
   * returns true. If that is one session, `only` names it, which spares a search: see `BySession`.
   */
  onEnd(listener: (ended: (session: Session) => boolean, only?: Session) => void): void;
}
export const Sessions = token<Sessions>('Sessions');
