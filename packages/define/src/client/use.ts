import {
  ClientRouter,
  Clock,
  CoterieError,
  CsError,
  empty,
  type Owner,
  Random,
  Timers,
} from '@coterie/contract';
import {
  ServiceError,
  checkDaemonOptions,
  connect,
  type Connection,
  type DaemonOptions,
} from '@coterie/contract/client';
import { checkArgument, wrongArgument } from '@coterie/contract/portable';
import { clientOn, type EngineClient, type UseOptions } from './client.js';
import { addressOf, versionsOf } from '../definition/identify.js';
import { receivedExposure } from '../definition/exposure.js';
import type { EngineDescription } from '../definition/spec.js';
import { CLIENT_HOSTS, type ClientHost, type Link } from './host.js';
import { Loopback } from './loopback.js';
import { programReads } from './program-reads.js';
import { SystemHost, systemTimers } from './system-host.js';
import { JsonResponse, RequestId } from '../wire/index.js';

/**
 * Returns a client for an engine, with a method for each of the engine's commands and queries.
 *
 * The client connects when it is first used, and reconnects after it has lost its connection. Each command takes effect
 * once, in the order of the calls. The client keeps the program running only while it is waiting for a result,
 * listening to events or watching a query.
 * @param daemon the address of a daemon, or a member. Default: the local daemon. A plugin passes its `Owner` instead,
 * and can then call the engine on its own node until that owner ends.
 * @throws TypeError if an option is unknown. Pass the options of calls, such as `auth`, to the client's `withOptions`.
 * @throws RangeError if `options.timeout` is not positive
 */
export function use<D extends EngineDescription>(
  engine: D,
  daemon: DaemonOptions | Owner = {},
  options?: UseOptions,
): EngineClient<D> {
  if (!Array.isArray(engine?.commands)) throw wrongArgument('engine', 'the result of defineEngine', engine);
  if ('setUnready' in checkArgument('daemon', daemon, 'object'))
    return clientFor(daemon as Owner, engine, options);
  daemon = checkDaemonOptions(daemon as DaemonOptions);
  const version = versionsOf(engine)?.at(-1);
  const reads =
    version?.tables && daemon.open && programReads(version, engine.service, daemon.open, systemTimers);
  return clientOn(engine, new SystemHost(connector(engine.service, daemon), reads), options);
}

/**
 * Fetches the description of a running engine, so that a program can call the engine without importing its definition.
 * Pass the result to `use`.
 * @throws CoterieError in the same cases as `connect` of `@coterie/sdk/client`
 */
export async function describeEngine(
  engine: { readonly name: string; readonly service?: number },
  daemon: DaemonOptions = {},
): Promise<EngineDescription> {
  const connection = await connectTo(engine, daemon);
  try {
    const sent = (await connection.call(
      RequestId.describe,
      empty,
      undefined,
      JsonResponse,
    )) as EngineDescription;
    return sent.exposed === undefined ? sent : { ...sent, exposed: receivedExposure(sent.exposed) };
  } finally {
    await connection.close();
  }
}

/** Opens a connection for the requests of an operator's tool, which are not calls. */
export function connectTo(
  engine: Parameters<typeof addressOf>[0],
  daemon: DaemonOptions,
): Promise<Connection> {
  const { service } = addressOf(engine);
  return connect({ ...checkDaemonOptions(daemon), service, requests: RequestId });
}

function clientFor<D extends EngineDescription>(
  owner: Owner & { [CLIENT_HOSTS]?(service: number): ClientHost },
  engine: D,
  options?: UseOptions,
): EngineClient<D> {
  const carried = owner[CLIENT_HOSTS]?.(engine.service);
  if (carried !== undefined) {
    const remote = clientOn(engine, carried, options);
    owner.onEnd(() => remote[Symbol.asyncDispose]());
    return remote;
  }
  const loopback = new Loopback({
    ClientRouter: owner.get(ClientRouter),
    Clock: owner.get(Clock),
    Random: owner.get(Random),
    Timers: owner.get(Timers),
  });
  let disown = (): void => undefined;
  const client = clientOn(engine, { ...loopback.host(engine.service), end: () => disown() }, options);
  disown = owner.onEnd(() => {
    // The timers of an engine that has ended would not disconnect it.
    loopback.close();
    return client[Symbol.asyncDispose]();
  });
  return client;
}

/** Only the first connection waits for the daemon, and can be aborted by the signal. */
function connector(service: number, daemon: DaemonOptions): ClientHost['connect'] {
  const { signal: _, ...later } = { ...daemon, wait: 0 };
  let connected = false;
  return (listener) => {
    connect({ ...(connected ? later : daemon), service, requests: RequestId }).then(
      async (connection) => {
        connected = true;
        connection.unref();
        listener.opened(linkOf(connection));
        listener.ended(
          (await connection.closed) ??
            new CoterieError('COTERIE_E_CLIENT_LOST', 'the connection was given up'),
        );
      },
      (error: Error) => listener.ended(error),
    );
  };
}

/** A connection that has ended throws, and its `closed` reports that. */
function linkOf(connection: Connection): Link {
  return {
    send(id, codec, value) {
      try {
        connection.send(id, codec, value)?.catch(() => undefined);
      } catch {
        // The send buffer may also be full. The next connection resumes with the first unanswered call.
        void connection.close();
      }
    },
    ask(id, codec, value, answered) {
      connection.call(id, codec, value, empty).then(
        () => answered(CsError.OK),
        (error: unknown) => error instanceof ServiceError && answered(error.csError),
      );
    },
    on: (id, codec, handler) => void connection.on(id, codec, handler),
    close: () => connection.close(),
  };
}
