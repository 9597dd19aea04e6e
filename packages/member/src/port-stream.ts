import { Duplex } from 'node:stream';
import type { MessagePort } from 'node:worker_threads';
import type { StreamSocket } from '@coterie/sdk/client';

/** Bytes, a request for a receipt, that receipt, the end of what the other side writes, or the end of its stream. */
type Note = Uint8Array | 'confirm' | 'taken' | 'end' | 'destroyed';

/** A writer waits for a receipt after this many bytes. One for each write would double the wake-ups of both threads. */
const WINDOW_BYTES = 64 * 1024;
/** What a message costs besides its bytes. */
const MESSAGE_BYTES = 128;

/** A stream between two threads, or within one. The other end of the port has one too. */
export class PortStream extends Duplex implements StreamSocket {
  private written: (() => void) | undefined;
  private unconfirmedBytes = 0;
  private isFull = false;
  private owed = false;

  constructor(private readonly port: MessagePort) {
    super();
    port.on('message', (note: Note) => this.arrived(note));
    port.on('close', () => this.destroy());
  }

  /** The program does not wait for this stream when it ends. */
  unref(): this {
    this.port.unref();
    return this;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  /** Closes the port without waiting for the other side to read. Resolves when the other side has been notified. */
  hangUp(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.port.once('close', resolve));
    this.destroy();
    return closed;
  }

  override _read(): void {
    this.isFull = false;
    if (!this.owed) return;
    this.owed = false;
    this.port.postMessage('taken' satisfies Note);
  }

  override _write(chunk: Uint8Array, _: string, done: () => void): void {
    // `postMessage` copies a view's whole buffer, so only the view's bytes are passed.
    const bytes = new Uint8Array(chunk);
    this.unconfirmedBytes += MESSAGE_BYTES + bytes.length;
    this.port.postMessage(bytes satisfies Note, [bytes.buffer]);
    if (this.unconfirmedBytes < WINDOW_BYTES) done();
    else this.confirm(done);
  }

  override _writev(chunks: { chunk: Uint8Array }[], done: () => void): void {
    this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), '', done);
  }

  override _final(done: () => void): void {
    const end = (): void => {
      this.port.postMessage('end' satisfies Note);
      done();
    };
    // The port may be closed next, and the other side would drop what it has not taken.
    if (this.unconfirmedBytes === 0) end();
    else this.confirm(end);
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    // The other end gets this note at once. It would see the port close only later, when a starting node may block it.
    this.port.postMessage('destroyed' satisfies Note);
    this.port.close();
    const { written } = this;
    this.written = undefined;
    written?.();
    done(error);
  }

  private confirm(then: () => void): void {
    this.unconfirmedBytes = 0;
    this.written = then;
    this.port.postMessage('confirm' satisfies Note);
  }

  private arrived(note: Note): void {
    if (note === 'taken') {
      const { written } = this;
      this.written = undefined;
      written?.();
    } else if (note === 'end') this.push(null);
    else if (note === 'destroyed') this.destroy();
    else if (note !== 'confirm')
      this.isFull = !this.push(Buffer.from(note.buffer, note.byteOffset, note.length));
    else if (this.isFull) this.owed = true;
    else this.port.postMessage('taken' satisfies Note);
  }
}
