/* The engine and its clients have to agree on these times, so they are no settings. */

/** The time that a holder has to notice the end of its connection. */
export const LOCK_DELAY_MS = 200;
/**
 * The lock-delay for a holder that has to end another program, and the time from SIGTERM to SIGKILL within it. sam's
 * singletons have the same times.
 */
export const PROGRAM_DELAY_MS = 1000;
export const PROGRAM_GRACE_MS = 400;
/** How long a member that is closed waits for its holders. A node that stops waits as long for the work of an owner. */
export const STOP_WAIT_MS = 5000;
/** The time from SIGTERM to SIGKILL within that wait. */
export const STOP_GRACE_MS = STOP_WAIT_MS - 1000;
