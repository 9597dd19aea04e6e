import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_SAM_ORDER: {
    meaning:
      'The "after" setting of a supervised program names an unknown program or a singleton, or it makes programs wait for each other in a cycle.',
    remedy: 'Correct or remove that setting in the sam section of corosync.conf.',
  },
  COTERIE_E_SAM_SINGLETON: {
    meaning:
      'A supervised program is configured with "singleton: yes", but this node lacks the locks engine, the keeper or a quorum provider. A singleton needs the provider only if the nodelist has several nodes.',
    remedy: "Add the component that the message names, or remove the program's section on this node.",
  },
  COTERIE_W_SAM_FENCING: {
    meaning:
      'The quorum settings allow both sides of a partition to be quorate. Each side would then run the singleton.',
    remedy:
      'Replace the setting that the message names. Use corosync_votequorum, either with a third node or with a quorum device that uses the ffsplit algorithm. If you keep the setting, the cluster needs fencing.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
