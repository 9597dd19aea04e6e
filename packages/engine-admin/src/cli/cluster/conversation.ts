/** The TLS connection between a joining machine and the node that has invited it. docs/internals/protocol.md has the messages. */
import { once } from 'node:events';
import type { TLSSocket } from 'node:tls';
import { CoterieError } from '@coterie/sdk';
import { HANDSHAKE_TIMEOUT, connectWithPsk } from '../../psk.js';
import { refusal } from './refusal.js';
import type { Token } from './token.js';

/** Characters that may wait to be read. */
const LIMIT = 4 << 20;

export type Message = Readonly<Record<string, unknown>>;

/** Lines of JSON. A message with `error` is a refusal. */
export class Conversation implements Disposable {
  private unread = '';
  private wake: () => void = () => undefined;

  constructor(readonly socket: TLSSocket) {
    socket.setEncoding('utf8').setKeepAlive(true, 10_000);
    socket.on('data', (text: string) => {
      this.unread += text;
      if (this.unread.length > LIMIT) socket.destroy();
      else if (text.includes('\n')) this.wake();
    });
    // `close` follows.
    socket.on('error', () => undefined);
    socket.on('close', () => this.wake());
  }

  /** @throws CoterieError COTERIE_E_INVITATION */
  static async open(token: Token): Promise<Conversation> {
    const socket = connectWithPsk(token.address, token.port, token.id, token.secret);
    try {
      await once(socket, 'secureConnect', { signal: AbortSignal.timeout(HANDSHAKE_TIMEOUT) });
      return new Conversation(socket);
    } catch (cause) {
      socket.destroy();
      const { code = '' } = cause as NodeJS.ErrnoException;
      throw new CoterieError('COTERIE_E_INVITATION', whyNotOpened(token, code), { cause });
    }
  }

  send(message: Message): void {
    this.socket.write(`${JSON.stringify(message)}\n`);
  }

  /** @param timeout milliseconds */
  async receive(timeout: number): Promise<Message> {
    const timer = setTimeout(() => this.socket.destroy(), timeout);
    while (!this.unread.includes('\n') && !this.socket.destroyed)
      await new Promise<void>((resolve) => (this.wake = resolve));
    clearTimeout(timer);
    const end = this.unread.indexOf('\n');
    if (end < 0) throw refusal('the connection to the inviting node is lost: repeat the command');
    const message = parsed(this.unread.slice(0, end));
    this.unread = this.unread.slice(end + 1);
    const { error, code } = message;
    if (typeof error === 'string')
      throw code === 'COTERIE_E_INVITATION' ? new CoterieError(code, error) : refusal(error);
    return message;
  }

  [Symbol.dispose](): void {
    this.socket.destroySoon();
  }
}

/** Only an alert about the key is a verdict on the token. */
function whyNotOpened(token: Token, code: string): string {
  const { address, port } = token;
  const again = 'Run "coterie cluster invite" on a member for a new one';
  if (code === 'ECONNREFUSED')
    return `${address} has no open invitation on TCP port ${port}: this one has expired, or was used or withdrawn. ${again}`;
  if (/UNKNOWN_PSK_IDENTITY|BAD_RECORD_MAC|DECRYPT_ERROR/.test(code))
    return `${address} refuses the invitation: it is wrong, has expired, or was used or withdrawn. ${again}`;
  if (code === 'ECONNRESET' || code === 'EPIPE')
    return `${address} has closed the connection to TCP port ${port} before it checked the token: repeat the command, and check what else connects to that port`;
  if (code.startsWith('ERR_SSL') || code === 'EPROTO')
    return `another program answers on TCP port ${port} of ${address} (${code}): invite again, with another --port`;
  return `${address} does not answer on TCP port ${port} (${code === 'ABORT_ERR' ? 'timeout' : code}): check the route and the firewall`;
}

function parsed(line: string): Message {
  try {
    return { ...(JSON.parse(line) as Message) };
  } catch (cause) {
    throw refusal('the other side has sent something that is not JSON', cause);
  }
}
