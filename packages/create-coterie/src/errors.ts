import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_CHANGE_REFUSED: {
    meaning:
      'A daemon would not start with the changed set of plugins, so the project keeps its previous plugins.',
    remedy:
      'Correct the errors that the command printed. If plugins depend on each other, name all of them in one command. If the change needs different settings, pass the new configuration file with --config.',
  },
  COTERIE_E_INSTALL: {
    meaning:
      "The package manager could not be run, or it failed to install the project's packages. The project is unchanged.",
    remedy: 'Fix the cause that the package manager printed, and repeat the command.',
  },
  COTERIE_E_KEY_EXISTS: {
    meaning:
      'The file that the message names already exists. The command never overwrites a key, because nodes may be using it.',
    remedy: 'Specify another file. To give a running cluster a new key, see docs/operating/operating.md.',
  },
  COTERIE_E_KEY_WRITE: {
    meaning: 'The command cannot write the key of the cluster to the file that the message names.',
    remedy: 'Run the command as a user who may write to that location, or specify another file.',
  },
  COTERIE_E_NOT_A_PLUGIN: {
    meaning:
      'The package that you want to add or remove has no plugin manifest, or it is not listed in the project\'s "dependencies".',
    remedy:
      'Check the package name. "coterie plugins --installed" lists the installed plugin packages. To add or remove an ordinary library, use the package manager.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
