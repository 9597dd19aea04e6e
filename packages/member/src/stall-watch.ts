import type { Duplex } from 'node:stream';
import type { MessagePort } from 'node:worker_threads';
import type { Log } from './log.js';

/** The service of @coterie/engine-locks. */
const LOCKS = 80;
/** The offset of the service's number in the first frame of a client (docs/protocol.md). */
const SERVICE_AT = 20;
/** The timeout has so many ticks. */
const TICKS = 10;

/** Ends the connections that hold a program's locks when its event loop has been blocked for too long. */
export class StallWatch {
  private readonly streams = new Set<Duplex>();
  /** Ticks since the ping that has no answer. Ticks do not count a pause of the whole process, as a clock would. */
  private waited: number | undefined;

  constructor(
    private readonly timeout: number,
    private readonly ping: () => void,
    private readonly log: Log,
  ) {
    setInterval(() => this.tick(), timeout / TICKS).unref();
  }

  /** @param stream the stream over `port` */
  watch(port: MessagePort, stream: Duplex): void {
    port.once('message', (hello: unknown) => {
      if (!(hello instanceof Uint8Array) || hello.length < SERVICE_AT + 4) return;
      if (new DataView(hello.buffer, hello.byteOffset).getUint32(SERVICE_AT, true) !== LOCKS) return;
      this.streams.add(stream);
      stream.once('close', () => this.streams.delete(stream));
    });
  }

  answered(): void {
    this.waited = undefined;
  }

  private tick(): void {
    if (this.waited === undefined) {
      this.waited = 0;
      this.ping();
    } else if (++this.waited >= TICKS && this.streams.size > 0) {
      this.log(
        'warn',
        `COTERIE_W_MEMBER_STALL: the event loop of the program was blocked for ${this.timeout} ms: its locks are released`,
      );
      for (const stream of this.streams) stream.destroy();
      this.streams.clear();
    }
  }
}
