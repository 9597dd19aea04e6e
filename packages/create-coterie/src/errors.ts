import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_INSTALL: {
    meaning: 'The package manager could not be run, or has failed to install the packages of a project.',
    remedy: 'Remove the cause that it has printed, and repeat the command.',
  },
  COTERIE_E_KEY_EXISTS: {
    meaning:
      'The file that the message names exists already. The command does not replace a key, because nodes may be using it.',
    remedy: 'Name another file. To give a running cluster a new key, see docs/operating/operating.md.',
  },
  COTERIE_E_KEY_WRITE: {
    meaning: 'The command cannot write the key of the cluster to the file that the message names.',
    remedy: 'Run the command as a user who may write there, or name another file.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
