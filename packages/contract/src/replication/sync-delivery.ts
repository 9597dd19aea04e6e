import type { Codec } from '../codec/codec.js';
import type { SyncDelivery } from '../ports/cluster.js';
import type { NodeId } from '../ring.js';

/** Builds a delivery whose handler is typed by its codec. */
export function syncDelivery<M>(
  fn: number,
  codec: Codec<M>,
  deliver: (message: M, from: NodeId) => unknown,
): SyncDelivery {
  return { fn, codec, deliver };
}
