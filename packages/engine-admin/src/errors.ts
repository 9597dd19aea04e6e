import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_APPLY: {
    meaning: 'The configuration was refused, or not every node has confirmed that it has installed it.',
    remedy: 'The message names each node and its reason, and says whether anything has changed.',
  },
  COTERIE_E_CLUSTER: {
    meaning: 'The cluster cannot be created, joined or changed as asked.',
    remedy: 'The message says what is in the way.',
  },
  COTERIE_E_INVITATION: {
    meaning: 'The invitation is wrong, expired or used, or the inviting node cannot be reached.',
    remedy: 'Run "coterie cluster invite" on a node of the cluster, and open TCP 5405 to it.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
