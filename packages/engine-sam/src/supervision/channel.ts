/*
 * The messages of a supervised program to its supervisor, one line of text each. `beat` and `failed` get no answer.
 * Each other message gets one line, in order: `ok`, `ok DATA` or `refused REASON`. DATA is in base64.
 *
 * - `beat`: a heartbeat.
 * - `start`: silence or any end is a failure from now on. If quorum is required, the answer comes once there is quorum.
 * - `stop`: ends that.
 * - `failed`: the supervisor has to kill the program and must not restart it.
 * - `warn SIGNAL`: sets the signal that asks the program to end.
 * - `store DATA`, `load`: keep data for later instances.
 */

/** The environment variables of a program with a channel. */
export const Variable = {
  /** The file descriptor of the channel. */
  descriptor: 'COTERIE_SAM_FD',
  /**
   * The number of times that the program has been started, including this time. The first instance has the number 1.
   */
  instance: 'COTERIE_SAM_INSTANCE',
  /** The heartbeat timeout in milliseconds; 0 for no limit. */
  interval: 'COTERIE_SAM_INTERVAL',
} as const;

/** The maximum size of the data that a program can store. */
export const DATA_LIMIT = 1024 * 1024;
