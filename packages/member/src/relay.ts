import { connect } from 'node:net';
import type { Readable } from 'node:stream';
import type { PortStream } from './port-stream.js';

/**
 * Joins a client to the socket of a node in another process. False: the node has not answered the handshake, and the client
 * can go to the next one without noticing.
 */
export async function relay(stream: PortStream, path: string): Promise<boolean> {
  const hello = stream.destroyed ? undefined : await firstChunk(stream);
  if (hello === undefined) return false;
  const socket = connect(path).on('error', () => undefined);
  const hangUp = (): void => void socket.destroy();
  stream.once('close', hangUp);
  socket.write(hello);
  const welcome = await firstChunk(socket);
  if (welcome === undefined) {
    stream.off('close', hangUp).unshift(hello);
    return false;
  }
  socket.once('close', () => stream.destroySoon());
  stream.on('error', hangUp).write(welcome);
  stream.pipe(socket).pipe(stream);
  return true;
}

/** Leaves the stream paused. Undefined: it has closed. */
function firstChunk(stream: Readable): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const closed = (): void => resolve(undefined);
    stream.once('close', closed).once('data', (chunk: Buffer) => {
      stream.pause().off('close', closed);
      resolve(chunk);
    });
    stream.resume();
  });
}
