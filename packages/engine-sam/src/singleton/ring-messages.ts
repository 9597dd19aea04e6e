import { message, u32, u8 } from '@coterie/sdk';
import { Name } from '../client-wire.js';

/** Only a node with a singleton sends these. */
export const RingMessage = { announcement: 0, ended: 1, move: 2, heartbeat: 3 } as const;

/** What a node is to a singleton. From `holding` on it has the lock, or its program has yet to end. */
export const Role = { none: 0, standby: 1, holding: 2, running: 3 } as const;

export const Announcement = message({ role: u8, name: Name });
/** The holder's program has ended. `ring` is the low 32 bits of the sequence of the ring on which that counts. */
export const Ended = message({ ring: u32, name: Name });
export const Move = message({ to: u32, name: Name });
/** Its delivery proves to its sender that the token has visited. */
export const Heartbeat = message({ serial: u32 });
