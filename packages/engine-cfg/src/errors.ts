import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_KEY_ROTATION: {
    meaning: 'The rotation of the cluster key failed on some or all nodes.',
    remedy: 'Read the message. It lists each affected node with the reason, and says which key is in use.',
  },
  COTERIE_E_KEYS_DIFFER: {
    meaning:
      'The node that the message names is configured with a different key, cipher or hash from the other nodes, so it could not communicate with them after a reload. No node has reloaded its configuration.',
    remedy: 'Copy corosync.conf and the key file of one node to all others, then run "coterie reload" again.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
