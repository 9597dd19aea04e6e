import type { NodeId } from '@coterie/contract';
import { encodeHoldCancel, HOLD_CANCEL_SIZE } from './hold-cancel.js';

/**
 * A notice is a hold cancel for ring sequence 0, followed by four letters. No ring has that sequence, so corosync ignores
 * the packet.
 */
export const NOTICE_SIZE = HOLD_CANCEL_SIZE + 4;

export const Notice = {
  /** `Disk`: the sender's disk hangs. */
  disk: 0x6b736944,
  /** `Wait`: the sender has committed to a ring with the receiver, and waits for its token. */
  keepalive: 0x74696157,
  /** `Ping` and `Pong`, which have further fields. */
  ping: 0x676e6950,
  pong: 0x676e6f50,
  /** `Rnew`: the sender asks the receiver to renew its lease. `Grnt` is the answer. Both have further fields. */
  renewal: 0x77656e52,
  grant: 0x746e7247,
  /** `Rsrv`: a node returns with a far higher ring sequence, which the members have to store. It has further fields. */
  reservation: 0x76727352,
  /** `Dfer`: the sender has quorum, and admits no restarted node until its disk answers. It has further fields. */
  deferral: 0x72656644,
} as const;
export type Notice = (typeof Notice)[keyof typeof Notice];

/** Returns the letters that follow a hold cancel, or 0. */
export function noticeOf(view: DataView, offset: number, length: number): number {
  return length >= NOTICE_SIZE ? view.getUint32(offset + HOLD_CANCEL_SIZE, true) : 0;
}

export function encodeNotice(notice: Notice, nodeId: NodeId, view: DataView, offset: number): number {
  encodeHoldCancel({ nodeId, representative: nodeId, ringSequence: 0 }, view, offset);
  view.setUint32(offset + HOLD_CANCEL_SIZE, notice, true);
  return NOTICE_SIZE;
}
