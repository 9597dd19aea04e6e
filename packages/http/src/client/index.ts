import type { CallOptions, ClientBase, EngineClient, EngineDescription } from '@coterie/sdk/define';
import { follow } from './follow.js';
import { Inbox } from './inbox.js';
import { Nodes, type RemoteOptions } from './nodes.js';
import { RemoteCalls, serialised } from './remote-calls.js';
import { RemoteError } from './remote-error.js';

export { RemoteError, type RemoteOptions };

const CALL_OPTIONS = ['timeout', 'signal', 'idempotencyKey', 'linearizable'];

/**
 * The typed client of an engine, for a program on any machine. It fails over between the nodes, and its commands take effect once.
 * It needs only `fetch`, and the type of the definition.
 *
 * @example const shop = remote<typeof definition>({ engine: 'shop', urls, token });
 * @throws TypeError for invalid options
 */
export function remote<D extends EngineDescription = EngineDescription>(
  options: RemoteOptions,
): EngineClient<D> {
  const nodes = new Nodes(options);
  const calls = new RemoteCalls(nodes);
  const inboxes = new Set<Inbox>();
  const resyncs = new Set<() => void>();
  let closed = false;

  /** Without a body it is for events. */
  const open = (path: string, body?: string, signal?: AbortSignal): Inbox => {
    const stream = new AbortController();
    const abort = (): void =>
      inbox.end(
        new RemoteError('COTERIE_E_CALL_ABORTED', `${path}: the watch was aborted`, false, signal!.reason),
      );
    const inbox: Inbox = new Inbox(() => {
      inboxes.delete(inbox);
      signal?.removeEventListener('abort', abort);
      stream.abort();
    });
    inboxes.add(inbox);
    signal?.addEventListener('abort', abort);
    if (signal?.aborted) abort();
    if (closed) inbox.end();
    const listener =
      body === undefined
        ? {
            data: (text: string) => inbox.add(text),
            resync: () => resyncs.forEach((each) => queueMicrotask(each)),
          }
        : { data: (text: string) => inbox.replace(text), resync: () => undefined };
    follow(nodes, path, body, listener, stream.signal).catch((error: unknown) => inbox.end(error));
    return inbox;
  };
  const events = (name: string): Inbox => open(`events/${encodeURIComponent(name)}`);
  const close = (): Promise<void> => {
    closed = true;
    calls.close();
    for (const inbox of inboxes) inbox.end();
    return Promise.resolve();
  };
  const base: Omit<ClientBase, 'call' | 'withOptions'> = {
    events,
    on(name, listener) {
      const inbox = events(name);
      // A refusal for good has nobody to go to, and must not be silent: it is an unhandled rejection.
      void (async () => {
        for await (const payload of inbox) queueMicrotask(() => listener(payload));
      })();
      return () => void inbox.return();
    },
    onResync: (listener) => (resyncs.add(listener), () => void resyncs.delete(listener)),
    close,
    [Symbol.asyncDispose]: close,
  };

  const clientWith = (own: CallOptions): object => {
    const timeout = own.timeout ?? options.timeout ?? 30_000;
    const unknown = Object.keys(own).find((key) => !CALL_OPTIONS.includes(key));
    if (unknown !== undefined) throw new TypeError(`"${unknown}" is not one of ${CALL_OPTIONS.join(', ')}`);
    if (!(timeout > 0)) throw new TypeError(`a timeout of ${timeout} ms`);
    const call = (name: string, ...args: unknown[]): Promise<unknown> =>
      calls.call(name, args, { ...own, timeout });
    const members = { ...base, call, withOptions: (more: CallOptions) => clientWith({ ...own, ...more }) };
    // The client knows only the type of the engine, so any other name is a method.
    return new Proxy(members, {
      get: (target, name): unknown =>
        typeof name === 'symbol' || name === 'then' || name === 'toJSON' || name in target
          ? Reflect.get(target, name)
          : Object.assign((...args: unknown[]) => call(name, ...args), {
              watch: (...args: unknown[]) =>
                open(encodeURIComponent(name), serialised(name, args), own.signal),
            }),
    });
  };
  return clientWith({}) as EngineClient<D>;
}
