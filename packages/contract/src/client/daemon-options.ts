import { checkArgument, checkOptions, type OptionKinds } from '../portable/check-argument.js';
import type { StreamSocket } from './stream-socket.js';

/** Which daemon to connect to, and how long to wait for it. */
export interface DaemonOptions {
  /** The path of the daemon's socket. Default: `coteried.sock` in `runDir`. */
  readonly path?: string;
  /**
   * Opens a stream to a node that runs in this process. The client then uses this stream instead of a socket. A
   * `Member` from `@coterie/member` provides this function.
   */
  readonly open?: (options?: Pick<DaemonOptions, 'leases'>) => StreamSocket;
  /**
   * Whether the connection holds a lease that other programs wait for, such as a lock. A member closes such a
   * connection when the program's event loop has been blocked for longer than the member's `stallTimeout`. A daemon
   * never does so. Default: true for `LocksClient`, and false for all other clients.
   */
  readonly leases?: boolean;
  /**
   * The folder that contains the daemon's socket. Default: the result of `defaultRunDir`, or `SYSTEM_RUN_DIR` if no
   * daemon listens in that folder.
   */
  readonly runDir?: string;
  /**
   * How long to wait for a daemon that is still starting, in milliseconds. By default, the client waits up to 10,000 ms
   * for a daemon that is listening but has not joined its ring yet, and does not wait for a daemon that is not
   * listening.
   */
  readonly wait?: number;
  /** Aborts the attempt to connect. */
  readonly signal?: AbortSignal;
}

const DAEMON_OPTIONS: OptionKinds<DaemonOptions> = {
  path: 'string',
  runDir: 'string',
  wait: 'number',
  signal: 'signal',
  open: 'function',
  leases: 'flag',
};

/**
 * Validates the argument of a client's `connect` method. Without this check, passing a string or the promise of a
 * member would silently select the default daemon, which may belong to another cluster.
 * @param own the options that the client adds to {@link DaemonOptions}, and validates itself
 * @throws TypeError COTERIE_E_ARGUMENT if the argument is invalid or contains an unknown option
 */
export function checkDaemonOptions<T extends DaemonOptions>(options: T, own: readonly string[] = []): T {
  // A member is passed in place of the options, or spread into them. Its fields are not mistakes.
  const { member } = Object(checkArgument('options', options, 'object').open) as { member?: object };
  if (member === undefined) return checkOptions<DaemonOptions>(options, DAEMON_OPTIONS, false, own) as T;
  const fields = Object.keys(member).filter((name) => !Object.hasOwn(DAEMON_OPTIONS, name));
  const given = Object.fromEntries(Object.entries(options).filter(([name]) => !fields.includes(name)));
  const checked = checkOptions<DaemonOptions>(given, DAEMON_OPTIONS, false, own);
  return checked === given ? options : { ...options, ...checked };
}
