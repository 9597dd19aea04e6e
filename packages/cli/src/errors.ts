import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_IMPORT: {
    meaning:
      'A line of the file for "coterie import" cannot be read, or the table refuses its row. Other rows may have been written.',
    remedy: 'Correct that line, check the file with --dry-run, and run the same import again.',
  },
  COTERIE_E_PLUGIN_COMMAND: {
    meaning:
      'The commands or the doctor check of a plugin cannot be used: they fail to load, or another package has a command of the same name. The daemon and all other commands are not affected.',
    remedy:
      'Build or reinstall the plugin. If it is yours, check coterie.commands and coterie.doctor in its package.json, or rename the command.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
