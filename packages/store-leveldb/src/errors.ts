import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_BACKUP: {
    meaning:
      'No backup was written: the node has no quorum or no durable state, a durable engine does not serve there, or the file exists or cannot be written.',
    remedy: 'Ask a node that is ready, and name a new file on a disk with enough space.',
  },
  COTERIE_E_RESTORE: {
    meaning:
      'Nothing was restored: a file is not a whole backup, two files have the same engine, or the state folder is not empty or cannot be written.',
    remedy: 'Stop the node, move its state folder aside, and name a file that "coterie backup" has written.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
