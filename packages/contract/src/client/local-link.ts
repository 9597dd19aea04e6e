import type { Codec } from '../codec/codec.js';
import { CoterieError } from '../diagnostics/coterie-error.js';
import { Fifo } from '../portable/fifo.js';
import type { ClientRouter, Connection } from '../ports/front-end.js';
import type { Timers } from '../ports/runtime.js';
import { ERROR_AT, ID_AT, RESPONSE_HEADER } from './frames.js';
import { encodeFrame } from './outbox.js';
import { ServiceError } from './service-error.js';

/**
 * Schedules a function to run in a later turn of the event loop. Functions run in the order in which they were
 * scheduled.
 */
export type Soon = (step: () => void) => void;

/** Creates a {@link Soon} function that schedules its steps with the given timers. */
export function soonOn(timers: Timers): Soon {
  const steps: (() => void)[] = [];
  const turn = timers.timer(() => {
    const errors: unknown[] = [];
    // The steps belong to several callers.
    for (const step of steps.splice(0)) {
      try {
        step();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw errors[0];
  });
  return (step) => void (steps.push(step) === 1 && turn.start(0));
}

/**
 * A connection from a plugin to an engine on the same node. Requests pass through the router like the requests of any
 * other client, but no socket is involved. Callbacks never run synchronously inside a call that the same side has made.
 */
export class LocalLink {
  /** The total size, in bytes, of the requests that the router has not accepted yet. */
  unsentBytes = 0;
  private readonly requests = new Fifo<DataView>();
  private readonly asked = new Fifo<(error: number) => void>();
  private readonly handlers = new Map<number, (frame: DataView) => void>();
  private readonly handle: number;
  private paused = false;
  private isOpen = true;
  private isClosing = false;

  /**
   * Connects to the service. Do not create a link while a message is being delivered.
   * @param ended called if the node ends the connection
   * @throws ServiceError COTERIE_E_CLIENT_REFUSED if the node refuses the connection
   */
  constructor(
    private readonly router: ClientRouter,
    service: number,
    private readonly soon: Soon,
    ended: (reason: CoterieError) => void,
  ) {
    const answer = router.accept(service, this.connection(ended));
    if ('error' in answer) throw new ServiceError('COTERIE_E_CLIENT_REFUSED', answer.error, answer.reason);
    this.handle = answer.handle;
    router.opened(this.handle);
  }

  /** Sends a request to which the service does not respond. */
  send<T>(id: number, codec: Codec<T>, value: T, tail?: Uint8Array): void {
    const frame = new DataView(encodeFrame(id, codec, value, tail).buffer);
    this.unsentBytes += frame.byteLength;
    this.requests.push(frame);
    if (this.requests.length === 1) this.soon(this.offer);
  }

  /**
   * Sends a request to which the service responds.
   * @param answered receives the `CsError` code of the response
   */
  ask<T>(id: number, codec: Codec<T>, value: T, answered: (error: number) => void): void {
    this.send(id, codec, value);
    this.asked.push(answered);
  }

  on<T>(id: number, codec: Codec<T>, handler: (event: T) => void): void {
    this.handlers.set(id, (frame) => {
      const decoded = codec.decode(frame, RESPONSE_HEADER, frame.byteLength - RESPONSE_HEADER);
      if (decoded.ok) handler(decoded.value);
    });
  }

  /** Disconnects as soon as the router has accepted all requests. */
  close(): void {
    this.isClosing = true;
    this.soon(this.offer);
  }

  /** Disconnects immediately. Do not call this method while a message is being delivered. */
  destroy(): void {
    if (this.isOpen) this.router.closed(this.handle);
    this.isOpen = false;
  }

  private readonly offer = (): void => {
    const { requests } = this;
    while (!this.paused && requests.first !== undefined) {
      if (this.router.request(this.handle, requests.first, 0, requests.first.byteLength) !== 'taken') return;
      this.unsentBytes -= requests.shift()!.byteLength;
    }
    if (this.isClosing && requests.length === 0) this.destroy();
  };

  private connection(ended: (reason: CoterieError) => void): Connection {
    let deliver = (): void => undefined;
    return {
      peer: { pid: -1, uid: -1, gid: -1 },
      internal: true,
      behind: false,
      reserve: (kind, size) => {
        const view = new DataView(new ArrayBuffer(size));
        deliver =
          kind === 'response'
            ? () => this.asked.shift()?.(view.getInt32(ERROR_AT, true))
            : () => this.handlers.get(view.getInt32(ID_AT, true))?.(view);
        return { view, offset: 0 };
      },
      commit: () => this.soon(deliver),
      pause: (paused) => {
        this.paused = paused;
        if (!paused) this.soon(this.offer);
      },
      close: (reason) => {
        this.isOpen = false;
        this.soon(() => ended(new CoterieError('COTERIE_E_CLIENT_LOST', reason)));
      },
    };
  }
}
