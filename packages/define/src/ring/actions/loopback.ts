import { type Client, type Codec, type Connection, CoterieError } from '@coterie/contract';
import {
  ERROR_AT,
  ID_AT,
  REQUEST_HEADER,
  RESPONSE_HEADER,
  ServiceError,
  SIZE_AT,
} from '@coterie/contract/client';
import type { ClientHost, Link, LinkListener } from '../../client/host.js';
import { randomId, type Ports } from '../ports.js';

/** Connects actions to the engines of their node, through the router as any client, but without a socket. */
export class Loopback {
  private readonly own = new WeakSet<Client>();
  private readonly handles = new Set<number>();
  private opening = false;

  constructor(private readonly ports: Ports) {}

  /** Called for each new client of this engine. */
  connected(client: Client): void {
    if (this.opening) this.own.add(client);
  }

  /** Whether the client belongs to this engine's actions, which may call its internal commands. */
  owns(client: Client): boolean {
    return this.own.has(client);
  }

  host(service: number): ClientHost {
    const { ports } = this;
    const steps: (() => void)[] = [];
    const turn = ports.Timers.timer(() => steps.splice(0).forEach((step) => step()));
    const soon = (step: () => void): void => void (steps.push(step) === 1 && turn.start(0));
    return {
      soon,
      connect: (listener) => soon(() => this.connect(service, listener, soon)),
      now: () => ports.Clock.now(),
      id: () => randomId(ports),
      waiting: () => undefined,
      timer: (expire) => ports.Timers.timer(expire),
    };
  }

  close(): void {
    for (const handle of this.handles) this.disconnect(handle);
  }

  private disconnect(handle: number): void {
    if (this.handles.delete(handle)) this.ports.ClientRouter.closed(handle);
  }

  /** Neither side is called back from within its own call. */
  private connect(service: number, listener: LinkListener, soon: ClientHost['soon']): void {
    const router = this.ports.ClientRouter;
    const requests: DataView[] = [];
    const asked: ((error: number) => void)[] = [];
    const handlers = new Map<number, (frame: DataView) => void>();
    let paused = false;
    let deliver = (): void => undefined;
    const offer = (): void => {
      while (
        !paused &&
        requests.length > 0 &&
        router.request(handle, requests[0]!, 0, requests[0]!.byteLength) === 'taken'
      )
        requests.shift();
    };
    const connection: Connection = {
      peer: { pid: -1, uid: -1, gid: -1 },
      behind: false,
      reserve(kind, size) {
        const view = new DataView(new ArrayBuffer(size));
        deliver =
          kind === 'response'
            ? () => asked.shift()?.(view.getInt32(ERROR_AT, true))
            : () => handlers.get(view.getInt32(ID_AT, true))?.(view);
        return { view, offset: 0 };
      },
      commit: () => soon(deliver),
      pause: (now) => void ((paused = now) || soon(offer)),
      close: (reason) => {
        this.handles.delete(handle);
        soon(() => listener.ended(new CoterieError('COTERIE_E_CLIENT_LOST', reason)));
      },
    };
    const answer = router.accept(service, connection);
    if ('error' in answer)
      return listener.ended(new ServiceError('COTERIE_E_CLIENT_REFUSED', answer.error, answer.reason));
    const { handle } = answer;
    const send: Link['send'] = (id, codec, value) =>
      void (requests.push(frameOf(id, codec, value)) === 1 && soon(offer));
    this.handles.add(handle);
    this.opening = true;
    router.opened(handle);
    this.opening = false;
    listener.opened({
      send,
      ask: (id, codec, value, answered) => (asked.push(answered), send(id, codec, value)),
      on(id, codec, handler) {
        handlers.set(id, (frame) => {
          const decoded = codec.decode(frame, RESPONSE_HEADER, frame.byteLength - RESPONSE_HEADER);
          if (decoded.ok) handler(decoded.value);
        });
      },
      close: () => Promise.resolve(soon(() => this.disconnect(handle))),
    });
  }
}

function frameOf<T>(id: number, codec: Codec<T>, value: T): DataView {
  const frame = new DataView(new ArrayBuffer(REQUEST_HEADER + codec.size(value)));
  frame.setInt32(ID_AT, id, true);
  frame.setInt32(SIZE_AT, frame.byteLength, true);
  codec.encode(value, frame, REQUEST_HEADER);
  return frame;
}
