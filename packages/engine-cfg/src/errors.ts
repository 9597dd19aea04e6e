import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_KEY_ROTATION: {
    meaning: 'The key of the cluster was not rotated, or not on all nodes.',
    remedy: 'The message names each node and its reason, and says which key is in use.',
  },
  COTERIE_E_KEYS_DIFFER: {
    meaning:
      'The node in the message has another key, cipher or hash than the others, so they could not communicate. No node has reloaded its configuration.',
    remedy: 'Copy corosync.conf and the key file of one node to all others, then run "coterie reload" again.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
