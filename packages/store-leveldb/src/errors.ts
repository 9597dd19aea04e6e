import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_BACKUP: {
    meaning:
      'No backup was written. The possible causes are that the node has no quorum, that it has no durable state, that a durable engine is not serving on it, or that the backup file already exists or cannot be written.',
    remedy: 'Take the backup on a node that is ready, and specify a new file on a disk with enough space.',
  },
  COTERIE_E_RESTORE: {
    meaning:
      'Nothing was restored. The possible causes are that a file is not a complete backup, that two files contain the same engine, or that the state folder is not empty or cannot be written.',
    remedy:
      'Stop the node, move its state folder aside, and specify a file that "coterie backup" has written.',
  },
  COTERIE_W_BACKUP_OMITS: {
    meaning:
      'The backup was written, but it lacks the data of the named engines or of the cluster map, because the node keeps that data only in memory.',
    remedy:
      'Take the backup on a node that has a folder. If the engine says "durable: false" or is listed in system.memory_engines, remove that choice first. To save the cluster map, run "coterie db tree --map cluster".',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
