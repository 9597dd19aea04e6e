import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_APPLY: {
    meaning: 'The configuration was refused, or some nodes did not confirm that they had installed it.',
    remedy:
      'Read the message. It lists each affected node with the reason, and says whether anything has changed.',
  },
  COTERIE_E_CLUSTER: {
    meaning: 'The cluster cannot be created, joined or changed as requested.',
    remedy: 'Fix the cause that the message names, and repeat the command.',
  },
  COTERIE_E_INVITATION: {
    meaning:
      'The invitation is invalid, has expired or has already been used, or the inviting node cannot be reached.',
    remedy:
      'Run "coterie cluster invite" on a node of the cluster, and make sure that TCP port 5405 of that node is reachable.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
