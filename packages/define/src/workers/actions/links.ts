import { type Codec, CoterieError, type ErrorCode, raw } from '@coterie/contract';
import { ServiceError } from '@coterie/contract/client';
import type { ClientHost, Link, LinkListener } from '../../client/host.js';
import type { LinkEvent, LinkRequest } from './protocol.js';

/* The connections of an action's clients, carried between its process and its node. */

interface Carried {
  readonly listener: LinkListener;
  readonly asked: ((error: number) => void)[];
  readonly handlers: Map<number, (bytes: Uint8Array) => void>;
}

/** The child's end of the connections. */
export class ChildLinks {
  private readonly all = new Map<number, Carried>();
  private last = 0;

  constructor(private readonly send: (request: LinkRequest) => void) {}

  connect(service: number, listener: LinkListener): void {
    this.all.set(++this.last, { listener, asked: [], handlers: new Map() });
    this.send({ kind: 'connect', link: this.last, service });
  }

  receive(event: LinkEvent): void {
    const carried = this.all.get(event.link);
    if (carried === undefined) return;
    if (event.kind === 'opened') return carried.listener.opened(this.linkOf(event.link, carried));
    if (event.kind === 'answered') return carried.asked.shift()?.(event.error);
    if (event.kind === 'event') return carried.handlers.get(event.id)?.(event.bytes);
    this.all.delete(event.link);
    const { code, csError, reason } = event;
    const error =
      csError === undefined
        ? new CoterieError(code as ErrorCode, '')
        : new ServiceError(code as 'COTERIE_E_CLIENT_REFUSED', csError, '');
    carried.listener.ended(Object.assign(error, { message: reason }));
  }

  private linkOf(link: number, { asked, handlers }: Carried): Link {
    return {
      send: (id, codec, value) => this.send({ kind: 'send', link, id, bytes: encoded(codec, value) }),
      ask: (id, codec, value, answered) => {
        asked.push(answered);
        this.send({ kind: 'ask', link, id, bytes: encoded(codec, value) });
      },
      on: (id, codec, handler) => {
        handlers.set(id, ({ buffer, byteOffset, length }) => {
          const decoded = codec.decode(new DataView(buffer, byteOffset, length), 0, length);
          if (decoded.ok) handler(decoded.value);
        });
        this.send({ kind: 'listen', link, id });
      },
      close: () => Promise.resolve(this.send({ kind: 'close', link })),
    };
  }
}

/** The node's end of the connections. */
export class NodeLinks {
  private readonly all = new Map<number, Link>();
  private closed = false;

  constructor(
    private readonly hostOf: (service: number) => ClientHost,
    private readonly send: (event: LinkEvent) => void,
  ) {}

  receive(request: LinkRequest): void {
    const { link: number } = request;
    if (request.kind === 'connect') return this.connect(number, request.service);
    const link = this.all.get(number);
    if (request.kind === 'close') return void (this.all.delete(number), link?.close());
    const { id } = request;
    if (request.kind === 'listen')
      link?.on(id, raw, (bytes) => this.send({ kind: 'event', link: number, id, bytes }));
    else if (request.kind === 'send') link?.send(id, raw, request.bytes);
    else link?.ask(id, raw, request.bytes, (error) => this.send({ kind: 'answered', link: number, error }));
  }

  close(): void {
    this.closed = true;
    for (const link of this.all.values()) void link.close();
    this.all.clear();
  }

  private connect(link: number, service: number): void {
    this.hostOf(service).connect({
      opened: (opened) => {
        if (this.closed) return void opened.close();
        this.all.set(link, opened);
        this.send({ kind: 'opened', link });
      },
      ended: (error) => {
        this.all.delete(link);
        const { code, csError, message: reason } = error as ServiceError;
        this.send({ kind: 'closed', link, code, csError, reason });
      },
    });
  }
}

function encoded<T>(codec: Codec<T>, value: T): Uint8Array {
  const bytes = new Uint8Array(codec.size(value));
  codec.encode(value, new DataView(bytes.buffer), 0);
  return bytes;
}
