/* Finds the clients of a Socket.IO namespace that missed operations may have addressed. */
import type { Loss } from './operation-log.js';

// If a replica has missed a broadcast, `socketsJoin`, `socketsLeave` or `disconnectSockets`, it closes the connections
// of the clients that were in the namespace and the rooms of that call. It closes all older connections if no other
// replica can name those rooms within 3 s, or after about 20,000 missed calls.

export interface Socket {
  readonly handshake: { readonly issued: number };
  readonly rooms: ReadonlySet<string>;
  readonly conn: { close(): unknown };
}

/** The room that each socket has left last, when it did so, and when it had left a room before that. */
const departures = new WeakMap<Socket, { room: string; at: number; before: number }>();

export function recordDeparture(socket: Socket | undefined, room: string): void {
  if (socket)
    departures.set(socket, { room, at: Date.now(), before: departures.get(socket)?.at ?? -Infinity });
}

export function socketsThatMissed(
  losses: readonly Loss[],
  name: string,
  sockets: Iterable<Socket>,
): Socket[] {
  const rooms = new Map<string | null, readonly [first: number, last: number]>();
  let [earliest, latest] = [Infinity, -Infinity];
  for (const [nsp, room, first, last] of losses) {
    if (nsp !== null && nsp !== name) continue;
    rooms.set(room, [first, Math.max(last, rooms.get(room)?.[1] ?? last)]);
    [earliest, latest] = [Math.min(earliest, first), Math.max(latest, last)];
  }
  return [...sockets].filter((socket) => {
    const { issued } = socket.handshake;
    const addressed = (room: string | null, leftAt = Infinity): boolean => {
      const [first, last] = rooms.get(room) ?? [Infinity, -Infinity];
      return issued <= last && leftAt >= first;
    };
    if ([null, ...socket.rooms].some((room) => addressed(room))) return true;
    const left = departures.get(socket);
    // The room of an earlier departure is no longer known, so it may have been any of the addressed rooms.
    return (
      left !== undefined && (addressed(left.room, left.at) || (left.before >= earliest && issued <= latest))
    );
  });
}
