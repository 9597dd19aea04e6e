import { declareErrors } from '../diagnostics/declared-errors.js';

/** The error codes for wrong arguments and ended owners, and those with which a store or the executive refuses an engine's files. */
export const errors = declareErrors({
  COTERIE_E_ARGUMENT: {
    meaning:
      'A function got an argument that it cannot use, such as a wrong definition, option or value. The error is a TypeError or a RangeError.',
    remedy: 'Correct the argument that the message names.',
  },
  COTERIE_E_OWNER_ENDED: {
    meaning: 'The engine, the service or the attempt on whose behalf this work ran is ending.',
    remedy: 'End the work. It has five seconds, and then loses its locks and other resources.',
  },
  COTERIE_E_STATE_FOREIGN: {
    meaning:
      'The state folder has durable data that this node must not use or overwrite: it belongs to another cluster or node, or no engine here would read it. The engine stays suspended, and the files stay as they are.',
    remedy:
      'Start the node with its own folder and plugins. If you do not need the data here, move the files that the message names out of the folder.',
  },
  COTERIE_E_STATE_IO: {
    meaning:
      'The files of an engine cannot be opened now, for example on a full or read-only disk. They are not damaged. The engine stays suspended and does not vote.',
    remedy: 'Remove the cause that the message names. The node tries again by itself.',
  },
  COTERIE_E_STATE_INVARIANT: {
    meaning:
      'Replication was about to take a step that its own rules forbid, such as dropping an acknowledged write. The engine is suspended on this node, whatever its `onFailure`, and its files are unchanged.',
    remedy:
      'This is a bug in Coterie. Copy the state folder of this node before you restart it, and report the error with the logs of all nodes.',
  },
  COTERIE_E_STATE_TOO_LARGE: {
    meaning:
      'The data of an engine, on the disk or from the other nodes, does not fit into the memory of this node. The engine stays suspended here and does not vote, and the files stay as they are.',
    remedy: 'Start the node with a larger heap (--max-old-space-size) and container.',
  },
});

type Codes = typeof errors;
declare module '../index.js' {
  interface DeclaredErrors extends Codes {}
}
