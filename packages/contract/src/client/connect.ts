import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { CsError } from '../diagnostics/cs-error.js';
import { CoterieError } from '../diagnostics/coterie-error.js';
import { Connection } from './connection.js';
import { checkDaemonOptions, type DaemonOptions } from './daemon-options.js';
import { SOCKET_NAME } from './frames.js';
import { shakeHands, type Greeted, Refusal } from './handshake.js';
import { limitHandshakes } from './handshake-limit.js';
import { localSockets, rememberSocket } from './local-daemon.js';
import type { RequestNames } from './request-name.js';
import { isBusy, isLost } from './retry.js';
import { ServiceError } from './service-error.js';

/** Default for a daemon that listens: milliseconds that it has to join its ring. */
const JOIN_TIMEOUT_MS = 10_000;
/** Milliseconds between attempts. */
const RETRY_DELAY_MS = 50;

export interface ServiceOptions {
  /** The service number. */
  readonly service: number;
  /** The names of the service's requests, with their ids. Error messages use them. */
  readonly requests?: RequestNames;
  /**
   * The name of the package that contains the service's engine. If the daemon does not run the engine, the error
   * message names this package.
   */
  readonly plugin?: string;
}

/** The options of {@link connect}, which select the daemon and the service. */
export interface ConnectOptions extends DaemonOptions, ServiceOptions {}

/**
 * Connects to a service of the local daemon.
 * @throws ServiceError COTERIE_E_CLIENT_REFUSED if the daemon refuses the connection. `csError` contains the reason:
 * NOT_EXIST (there is no such service), TRY_AGAIN (the node has not synchronised within `wait`), ACCESS, NO_RESOURCES
 * or VERSION.
 * @throws CoterieError COTERIE_E_CLIENT_ABSENT (no daemon is listening), _ACCESS, _LOST or _PROTOCOL
 * @throws TypeError COTERIE_E_ARGUMENT if an option is unknown or invalid
 */
export async function connect(options: ConnectOptions): Promise<Connection> {
  return openConnection(checkDaemonOptions(options, ['service', 'requests', 'plugin']));
}

/** Like {@link connect}, for options that a client has validated. */
export async function openConnection(options: ConnectOptions): Promise<Connection> {
  const { service, requests, path, runDir, wait, signal, open, leases } = options;
  const named = open
    ? 'this process'
    : (path ?? (runDir === undefined ? undefined : join(runDir, SOCKET_NAME)));
  const timeout = wait ?? JOIN_TIMEOUT_MS;
  const deadline = performance.now() + timeout;
  for (;;) {
    signal?.throwIfAborted();
    const sockets = named === undefined ? localSockets() : [named];
    let at = '';
    try {
      const { inflow, reader, welcome } = await firstListening(sockets, (next) => {
        at = next;
        if (open)
          return shakeHands(next, service, signal, () => open(leases === undefined ? {} : { leases }));
        return limitHandshakes(next, signal, () => shakeHands(next, service, signal));
      });
      if (named === undefined) rememberSocket(at);
      return new Connection(inflow, reader, welcome.nodeId, welcome.maxMessageSize, at, requests);
    } catch (thrown) {
      const error = named === undefined ? besideMember(thrown) : thrown;
      if (options.plugin !== undefined && error instanceof Refusal && error.csError === CsError.NOT_EXIST)
        throw new Refusal(
          error.csError,
          `the daemon at ${at} does not run the plugin ${options.plugin}`,
          error.reason,
        );
      // The system's daemon does not want this user, whose own daemon may be starting.
      const ownIsDue = wait !== undefined && at !== sockets[0] && isForbidden(error);
      if (ownIsDue && performance.now() + RETRY_DELAY_MS > deadline) throw error;
      const awaited = ownIsDue ? 'daemon' : whatIsMissing(error, wait !== undefined);
      if (awaited === undefined || timeout <= 0) throw error;
      if (performance.now() + RETRY_DELAY_MS > deadline)
        throw timedOut(error as CoterieError, awaited, at, timeout);
    }
    // An aborted pause throws another error than the signal's reason.
    await setTimeout(RETRY_DELAY_MS, undefined, signal && { signal }).catch(() => undefined);
  }
}

async function firstListening(
  sockets: readonly string[],
  greet: (path: string) => Promise<Greeted>,
): Promise<Greeted> {
  let absent: CoterieError | undefined;
  for (const path of sockets) {
    try {
      return await greet(path);
    } catch (error) {
      // A user's own run folder is another user's after su, which keeps $XDG_RUNTIME_DIR.
      const skipped = [
        'COTERIE_E_CLIENT_ABSENT',
        ...(path === sockets.at(-1) ? [] : ['COTERIE_E_CLIENT_ACCESS']),
      ];
      if (sockets.length === 1 || !(error instanceof CoterieError) || !skipped.includes(error.code))
        throw error;
      absent = error;
    }
  }
  const remedy = 'start coteried, or name the run folder it uses (COTERIE_RUN_DIR)';
  throw new CoterieError(
    'COTERIE_E_CLIENT_ABSENT',
    `no daemon listens at ${sockets.join(' or ')}: ${remedy}`,
    { cause: absent?.cause },
  );
}

/** Advises passing the member to the client, if no daemon listens and `join` has set its global in this program. */
function besideMember(error: unknown): unknown {
  const isAbsent = error instanceof CoterieError && error.code === 'COTERIE_E_CLIENT_ABSENT';
  if (!isAbsent || !(Symbol.for('@coterie/member/joined') in globalThis)) return error;
  const remedy =
    'give the client the result of "await join()" as its first argument, or call member.use(engine)';
  return new CoterieError(error.code, `no daemon listens, but this program is a member: ${remedy}`, {
    cause: error,
  });
}

function isForbidden(error: unknown): boolean {
  if (error instanceof ServiceError) return error.csError === CsError.ACCESS;
  return error instanceof CoterieError && error.code === 'COTERIE_E_CLIENT_ACCESS';
}

/** What the daemon still has to do before it can answer. Returns undefined if waiting does not help. */
function whatIsMissing(error: unknown, maybeAbsent: boolean): 'ring' | 'daemon' | undefined {
  if (isBusy(error)) return 'ring';
  // A daemon that is ending closes the connection.
  return maybeAbsent && isLost(error) ? 'daemon' : undefined;
}

function timedOut(
  error: CoterieError,
  awaited: 'ring' | 'daemon',
  at: string,
  timeout: number,
): CoterieError {
  const waited = `timed out after ${timeout / 1000} s`;
  if (awaited === 'daemon')
    return new CoterieError(error.code, `${waited}: ${error.message}`, { cause: error });
  const what = `${waited} waiting for the node at ${at} to join its ring, or for a suspended engine there`;
  const { reason } = error as Refusal;
  return new ServiceError(
    'COTERIE_E_CLIENT_REFUSED',
    CsError.TRY_AGAIN,
    reason ? `${what} (${reason})` : what,
  );
}
