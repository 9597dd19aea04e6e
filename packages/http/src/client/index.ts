import type { CallOptions, ClientBase, EngineClient, EngineDescription, Identity } from '@coterie/sdk/define';
import { EventInbox, type Inbox, ResultInbox } from './inbox.js';
import { Nodes, type RemoteOptions } from './nodes.js';
import {
  argumentOutOfRange,
  checkArgument,
  checkOptions,
  fromTypedJson,
  invalidArgument,
  onAbort,
  refuseUnknownOptions,
  sleep,
  toTypedJson,
} from './portable.js';
import type { Topic } from './protocol.js';
import { RemoteCalls } from './remote-calls.js';
import { RemoteError, aborted, closed } from './remote-error.js';
import { Subscription } from './subscription.js';
import { Subscriptions } from './subscriptions.js';

export { RemoteError, type RemoteOptions };

/** No query over HTTP is inline, so that option has no effect. */
const CALL_OPTIONS = ['auth', 'timeout', 'idempotencyKey', 'idempotencyExpires', 'inline', 'trace'];
const REMOTE_OPTIONS = ['engine', 'urls', 'token', 'credentials', 'timeout', 'fetch'];
/** How long calls wait for a new listener to be in place, so that it gets their events. */
const MAX_LISTEN_WAIT_MS = 2000;

/**
 * Creates a typed client that calls an engine over HTTP, from a program on any machine. The client fails over between
 * the nodes, and each command takes effect once. It needs only `fetch` and the type of the engine's definition.
 *
 * @example const shop = remote<typeof definition>({ engine: 'shop', urls, token });
 * @throws TypeError if an option is unknown or invalid
 */
export function remote<D extends EngineDescription = EngineDescription>(
  options: RemoteOptions,
): EngineClient<D> {
  refuseUnknownOptions(options, REMOTE_OPTIONS, 'Pass the options of calls, such as auth, to withOptions');
  checkArgument('engine', options.engine, 'string');
  const nodes = new Nodes(options);
  const closing = new AbortController();
  const calls = new RemoteCalls(nodes, closing.signal);
  const subscriptions = new Subscriptions(nodes, closing.signal);
  const resyncs = new Set<() => void>();
  const newListeners = new Set<Promise<void>>();
  let isResyncDue = false;

  /** All listeners of a stream miss events together. */
  const resync = (): void => {
    if (isResyncDue) return;
    isResyncDue = true;
    setTimeout(() => {
      isResyncDue = false;
      resyncs.forEach((each) => queueMicrotask(each));
    });
  };
  const subscribe = (topic: Topic, { auth, signal }: CallOptions): Inbox => {
    const placed = new AbortController();
    const left = (): void => {
      stop();
      placed.abort(null);
      subscriptions.remove(subscription);
    };
    const inbox: Inbox = 'event' in topic ? new EventInbox(left) : new ResultInbox(left);
    const subscription = new Subscription(topic, auth, inbox, { answered: () => placed.abort(null), resync });
    const stop =
      'query' in topic ? onAbort(signal, () => inbox.end(aborted(topic.query, signal!))) : () => undefined;
    if ('event' in topic) {
      const wait: Promise<void> = sleep(MAX_LISTEN_WAIT_MS, placed.signal).then(
        () => void newListeners.delete(wait),
      );
      newListeners.add(wait);
    }
    if (closing.signal.aborted) inbox.end();
    else subscriptions.add(subscription);
    return inbox;
  };
  const close = (): Promise<void> => Promise.resolve(closing.abort());

  const clientWith = (own: CallOptions): object => {
    const timeout = own.timeout ?? options.timeout ?? 30_000;
    if (!(timeout > 0)) throw argumentOutOfRange(`a timeout of ${timeout} ms`);
    const members: ClientBase = {
      call: (name, ...args) =>
        calls.call(
          name,
          args,
          { ...own, timeout },
          newListeners.size > 0 ? Promise.all(newListeners) : undefined,
        ),
      withOptions: (more) => clientWith({ ...own, ...checked(more) }) as ClientBase,
      events: (event) => subscribe({ event: checkArgument('event', event, 'string') }, own),
      on(event, listener, onError = warn) {
        checkArgument('listener', listener, 'function');
        if (onError) checkArgument('onError', onError, 'function');
        const inbox = subscribe({ event: checkArgument('event', event, 'string') }, own);
        (async () => {
          for await (const payload of inbox) queueMicrotask(() => listener(payload));
        })().catch((error: Error) => queueMicrotask(() => onError(error)));
        return () => void inbox.return();
      },
      onResync: (listener) => (
        resyncs.add(checkArgument('listener', listener, 'function')),
        () => void resyncs.delete(listener)
      ),
      close,
      [Symbol.asyncDispose]: close,
    };
    const watch = (query: string, args: unknown[]): Inbox => {
      if (closing.signal.aborted) throw closed();
      if (own.signal?.aborted === true) throw aborted(query, own.signal);
      return subscribe({ query, args }, own);
    };
    // The client knows only the type of the engine, so any other name is a method.
    return new Proxy(members, {
      get: (target, name): unknown =>
        typeof name === 'symbol' || name === 'then' || name === 'toJSON' || name in target
          ? Reflect.get(target, name)
          : Object.assign((...args: unknown[]) => members.call(name, ...args), {
              watch: (...args: unknown[]) => watch(name, args),
            }),
    });
  };
  return clientWith({}) as EngineClient<D>;
}

/** A missing user would get the rights of the token. */
function checked(options: CallOptions): CallOptions {
  checkOptions(options, { signal: 'signal', linearizable: 'flag' }, false, CALL_OPTIONS);
  if (!('auth' in options)) return options;
  if (typeof options.auth?.id !== 'string' || options.auth.id === '')
    throw invalidArgument('an identity is an object whose "id" is a string of 1 to 255 characters');
  return { ...options, auth: fromTypedJson(toTypedJson(options.auth)) as Identity };
}

/** A listener that is refused must not be silent, and must not end the program. */
function warn(error: Error): void {
  const host = globalThis as { process?: Partial<NodeJS.Process>; reportError?(error: Error): void };
  if (host.process?.emitWarning === undefined) host.reportError?.(error);
  else host.process.emitWarning(error);
}
