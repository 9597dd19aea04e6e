import { Duplex } from 'node:stream';
import type { MessagePort } from 'node:worker_threads';
import type { StreamSocket } from '@coterie/sdk/client';

/** Bytes, the receipt for them, or the end of what the other side writes. */
type Note = Uint8Array | 'taken' | 'end';

/** A stream between two threads, or within one. The other end of the port has one too. */
export class PortStream extends Duplex implements StreamSocket {
  private written: (() => void) | undefined;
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
    if (!this.owed) return;
    this.owed = false;
    this.port.postMessage('taken' satisfies Note);
  }

  override _write(chunk: Uint8Array, _: string, done: () => void): void {
    // A message takes the whole memory behind a view along.
    const bytes = new Uint8Array(chunk);
    this.written = done;
    this.port.postMessage(bytes satisfies Note, [bytes.buffer]);
  }

  override _writev(chunks: { chunk: Uint8Array }[], done: () => void): void {
    this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), '', done);
  }

  override _final(done: () => void): void {
    this.port.postMessage('end' satisfies Note);
    done();
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.port.close();
    const { written } = this;
    this.written = undefined;
    written?.();
    done(error);
  }

  private arrived(note: Note): void {
    if (note === 'taken') {
      const { written } = this;
      this.written = undefined;
      written?.();
    } else if (note === 'end') this.push(null);
    else if (this.push(Buffer.from(note.buffer, note.byteOffset, note.length)))
      this.port.postMessage('taken' satisfies Note);
    else this.owed = true;
  }
}
