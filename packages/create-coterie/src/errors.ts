import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_CHANGE_REFUSED: {
    meaning: 'A daemon would not start with the changed plugins, so the project keeps those that it had.',
    remedy:
      'Correct the errors that the command has printed. Name plugins that need each other in one command. If the change needs other settings, give their file with --config.',
  },
  COTERIE_E_INSTALL: {
    meaning:
      'The package manager could not be run, or has failed to install the packages of a project. The project is unchanged.',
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
  COTERIE_E_NOT_A_PLUGIN: {
    meaning: 'A package to add or to remove has no manifest, or is not in "dependencies" of the project.',
    remedy:
      'Check its name: "coterie plugins --installed" lists the packages. For a library, use the package manager.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
