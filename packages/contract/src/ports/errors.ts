import { declareErrors } from '../diagnostics/declared-errors.js';

/**
 * The error codes for invalid arguments, for owners that have ended, and for cases in which a store or the executive
 * cannot use an engine's files.
 */
export const errors = declareErrors({
  COTERIE_E_ARGUMENT: {
    meaning:
      'A function received an argument that it cannot use, such as an invalid definition, option or value. The error is a TypeError or a RangeError.',
    remedy: 'Correct the argument that the message names.',
  },
  COTERIE_E_OWNER_ENDED: {
    meaning:
      'The owner of this work is ending. The owner is the engine, the service or the attempt of an action on whose behalf the work runs.',
    remedy:
      "Stop the work. The owner's locks and other resources are released at most five seconds after its abort signal is triggered.",
  },
  COTERIE_E_STATE_FOREIGN: {
    meaning:
      'The state folder contains durable data that this node must not use or overwrite. Either the data belongs to another cluster or node, or no engine on this node would read it. The engine stays suspended, and the files remain unchanged.',
    remedy:
      'Start the node with the state folder and the plugins that belong to it. If you do not need the data on this node, move the files that the message names out of the folder.',
  },
  COTERIE_E_STATE_IO: {
    meaning:
      'The node cannot currently open the files of an engine, for example because the disk is full or read-only. The files are not damaged. The engine stays suspended and does not vote.',
    remedy: 'Fix the cause that the message names. The node retries automatically.',
  },
  COTERIE_E_STATE_INVARIANT: {
    meaning:
      'The replication protocol was about to break one of its own rules, for example by dropping an acknowledged write. The engine is suspended on this node regardless of its `onFailure` option, and its files are unchanged.',
    remedy:
      'This is a bug in Coterie. Copy the state folder of this node before you restart it, and report the error with the logs of all nodes.',
  },
  COTERIE_E_STATE_TOO_LARGE: {
    meaning:
      "An engine's data, which this node reads from its disk or receives from the other nodes, does not fit into this node's memory. The engine stays suspended on this node and does not vote. Its files remain unchanged.",
    remedy:
      "Start the node with a larger heap (--max-old-space-size). If it runs in a container, raise the container's memory limit too.",
  },
});

type Codes = typeof errors;
declare module '../index.js' {
  interface DeclaredErrors extends Codes {}
}
