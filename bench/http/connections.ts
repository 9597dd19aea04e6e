import { connect, type Socket } from 'node:net';
import type { Writer } from '../durable/cluster.js';
import { TOKEN } from './values.js';

export const AUTHORIZATION = `Authorization: Bearer ${TOKEN}`;

type Post = readonly [path: string, body: unknown];

/** The requests of a product. */
export interface Api {
  put(key: string, value: Buffer): Post;
  get(key: string): Post;
  readonly headers: readonly string[];
}

/**
 * HTTP/1.1 with keep-alive. Node's own client would take more CPU time than either server, which shares the machine
 * with it.
 */
export class HttpWriter implements Writer {
  private readonly idle: Socket[] = [];

  constructor(
    readonly port: number,
    private readonly api: Api,
  ) {}

  put(key: string, value: Buffer): Promise<void> {
    return this.post(this.api.put(key, value));
  }

  get(key: string): Promise<void> {
    return this.post(this.api.get(key));
  }

  /** etcd ignores the header, so its read is still linearizable. */
  getWithLease(key: string): Promise<void> {
    return this.post(this.api.get(key), ['Coterie-Linearizable: false']);
  }

  private async post([path, value]: Post, more: readonly string[] = []): Promise<void> {
    const socket = this.idle.pop() ?? open(this.port, this.idle);
    const body = JSON.stringify(value);
    const headers = [...this.api.headers, ...more, `Content-Length: ${body.length}`];
    await exchange(socket, `POST ${path}`, headers, body, (text) => {
      const [head, length] = /^[^]*?content-length: (\d+)[^]*?\r\n\r\n/i.exec(text) ?? [];
      return head !== undefined && text.length >= head.length + Number(length);
    });
    this.idle.push(socket);
  }

  async close(): Promise<void> {
    for (const socket of this.idle.splice(0)) socket.destroy();
  }
}

export function watch(port: number, key: string): Promise<Socket> {
  return openStream(port, `/values/get?args=[%22${key}%22]`, AUTHORIZATION);
}

/** Resolves with the connection when the live query has its first result. */
export async function openStream(port: number, path: string, authorization: string): Promise<Socket> {
  const socket = open(port, []);
  const headers = [authorization, 'Accept: text/event-stream'];
  await exchange(socket, `GET ${path}`, headers, '', (text) => text.includes('data: '));
  return socket;
}

/** @param pool which it leaves when the server closes it */
function open(port: number, pool: Socket[]): Socket {
  const socket: Socket = connect({ port, host: '127.0.0.1', noDelay: true })
    .on('error', () => undefined)
    .on('close', () => pool.includes(socket) && pool.splice(pool.indexOf(socket), 1));
  return socket.setEncoding('latin1');
}

function exchange(
  socket: Socket,
  line: string,
  headers: readonly string[],
  body: string,
  isWhole: (text: string) => boolean,
): Promise<void> {
  return new Promise((resolve, reject) => {
    let text = '';
    const closed = (): void => reject(new Error(`closed after: ${text}`));
    const read = (more: string): void => {
      text += more;
      if (!text.startsWith('HTTP/1.1 200')) return void socket.destroy();
      if (!isWhole(text)) return;
      socket.off('data', read).off('close', closed);
      resolve();
    };
    socket.on('data', read).on('close', closed);
    socket.write(`${line} HTTP/1.1\r\nHost: bench\r\n${headers.join('\r\n')}\r\n\r\n${body}`);
  });
}
