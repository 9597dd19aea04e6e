import type { GatherReason } from '@coterie/contract';
import type { RingContext } from '../context.js';

type Identity = 'me' | 'state' | 'ring' | 'settings' | 'membership' | 'peers';
type Ports = 'ports' | 'upcalls' | 'transitions' | 'createTimer';

/** A module's read-only view of the ring: what all of failure handling shares, and the fields that it names in `K`. */
export type FailureContext<K extends keyof RingContext = never> = Readonly<
  Pick<RingContext, Identity | Ports | K>
>;

/** Why this node takes no part in the ring. Both can hold, because a disk can hang during a withdrawal. */
export interface Absence {
  /** It has a singleton ring, broadcasts only pings and its LEAVE, and receives only notices from other nodes. */
  withdrawn: boolean;
  /** It has no ring until its disk answers, and receives only notices. */
  awaitsDisk: boolean;
}

/** Why a node is in the failed list. `adopted` stands for another node's verdict, and `accuser` for one against this node. */
export type FailureReason = GatherReason | 'unlisted' | 'refused' | 'adopted' | 'accuser';
