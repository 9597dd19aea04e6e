import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_IMPORT: {
    meaning:
      '"coterie import" cannot read a line of its input file, or the table refuses the row on that line. Other rows may have been written.',
    remedy: 'Correct that line, check the file with --dry-run, and run the same import again.',
  },
  COTERIE_E_PLUGIN_COMMAND: {
    meaning:
      'A plugin\'s commands or its check for "coterie doctor" cannot be used. Either they fail to load, or another package provides a command with the same name. The daemon and all other commands are not affected.',
    remedy:
      'Build or reinstall the plugin. If it is yours, check coterie.commands and coterie.doctor in its package.json, or rename the command.',
  },
  COTERIE_E_ROLLOUT: {
    meaning:
      '"coterie rollout" has refused to begin, has stopped at a node, or has left a node out. The message says which nodes have their earlier plugins back.',
    remedy: 'Remove the cause, and repeat the command. It skips the nodes that already run these plugins.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
