import type { Codec } from '../codec/codec.js';
import type { SyncDelivery } from '../ports/cluster.js';
import type { NodeId } from '../ring.js';

/** Creates a `SyncDelivery`, and infers the message type of its handler from the codec. */
export function syncDelivery<M>(
  fn: number,
  codec: Codec<M>,
  deliver: (message: M, from: NodeId) => unknown,
): SyncDelivery {
  return { fn, codec, deliver };
}
