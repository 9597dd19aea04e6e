import type { GatherReason } from '@coterie/sdk';
import type { RingChange } from './snapshot.js';

const ASKED = 'a node asked for a new ring';
const DETECTED = 'another ring was detected';

const meanings = new Map<GatherReason | undefined, string>([
  ['tokenLost', 'the token was lost'],
  ['join', ASKED],
  ['foreignRing', DETECTED],
  ['foreignMessage', DETECTED],
  ['interfaceChanged', 'this node searched for other nodes'],
]);

/** Says in plain words why a node has left its ring. The log says it in the terms of the protocol. */
export function reasonOf({ reason, code, joined }: RingChange): string {
  // Such a join also comes from a ring member that is the first to miss a failed node.
  if (code === 'joinWithNews') return joined.length > 0 ? DETECTED : ASKED;
  return meanings.get(code) ?? reason;
}
