import type { Infer } from '../codec/codec.js';
import { u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import type { Client } from './clients.js';
import { token } from './token.js';

/**
 * Identifies a program's connection on all ring members. `life` identifies the run of the engine, and differs after
 * each start. It is necessary because a restarted node reuses client ids for other programs.
 */
export const Session = struct({ node: u32, life: u32, client: u32 });
export type Session = Infer<typeof Session>;

/** Returns whether two values identify the same session. */
export function sameSession(a: Session, b: Session): boolean {
  return a.client === b.client && a.node === b.node && a.life === b.life;
}

/**
 * Tracks sessions, for engines whose replicated state records what each connected program owns. The port requires a
 * service number of 64 or higher.
 *
 * A session begins with a call to {@link of}. It ends when the program disconnects, when the program's node leaves the
 * ring, or when that node was partitioned from the members whose state wins. In the last two cases, the executive
 * closes the program's connection.
 */
export interface Sessions {
  /** Returns the session of a program that is connected to this node. */
  of(client: Client): Session;
  /** Returns the client that belongs to this session, or undefined if it is not connected to this node. */
  client(session: Session): Client | undefined;
  /**
   * Calls `listener` when sessions have ended. The call occurs on every member at the same point in the total order.
   * The function `ended` returns true for each session that has ended. If exactly one session has ended, `only`
   * identifies it, so that the engine need not search its state. See `BySession`.
   */
  onEnd(listener: (ended: (session: Session) => boolean, only?: Session) => void): void;
}
export const Sessions = token<Sessions>('Sessions');
