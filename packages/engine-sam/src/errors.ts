import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_SAM_ORDER: {
    meaning:
      'The setting "after" of a supervised program names an unknown program or a singleton, or leads into a cycle.',
    remedy: 'In the section sam of corosync.conf, correct or remove that line.',
  },
  COTERIE_E_SAM_SINGLETON: {
    meaning:
      'A supervised program has "singleton: yes", but this node lacks the locks or the keeper that this needs.',
    remedy: 'Install what the message names, or remove the section of that program on this node.',
  },
  COTERIE_W_SAM_FENCING: {
    meaning:
      'The quorum settings let both sides of a partition be quorate, and each side then runs the singleton.',
    remedy:
      'Use corosync_votequorum with a third node or a quorum device with ffsplit, in place of what the message names. Otherwise the cluster needs fencing.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
