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
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
