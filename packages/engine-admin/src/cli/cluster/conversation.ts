/** The TLS connection between a joining machine and the node that has invited it. docs/protocol.md has the messages. */
import { constants } from 'node:crypto';
import { once } from 'node:events';
import { connect, type TLSSocket } from 'node:tls';
import { CoterieError } from '@coterie/sdk';
import { refusal } from './refusal.js';
import type { Token } from './token.js';

/**
 * One cipher suite, which has forward secrecy and no certificates. In TLS 1.3 a server may ignore the pre-shared key and
 * show a certificate, and a resumed session would skip the check of the invitation.
 */
export const TLS = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
  secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
} as const;

export const HANDSHAKE_TIMEOUT = 20_000;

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
  static async open({ address, port, id, secret }: Token): Promise<Conversation> {
    const socket = connect({
      ...TLS,
      host: address,
      port,
      pskCallback: () => ({ identity: id, psk: secret }),
      // There is no certificate: the handshake proves that the server has the secret.
      checkServerIdentity: () => undefined,
    });
    try {
      await once(socket, 'secureConnect', { signal: AbortSignal.timeout(HANDSHAKE_TIMEOUT) });
      return new Conversation(socket);
    } catch (cause) {
      socket.destroy();
      const { code = '' } = cause as NodeJS.ErrnoException;
      const message =
        code === 'ECONNREFUSED'
          ? `${address} has no open invitation on TCP port ${port}: this one has expired, or was used or withdrawn`
          : code.startsWith('ERR_SSL') || code === 'ECONNRESET'
            ? `${address} refuses the invitation: it is wrong, has expired, or was used or withdrawn`
            : `${address} does not answer on TCP port ${port} (${code === 'ABORT_ERR' ? 'timeout' : code}): check the route and the firewall`;
      throw new CoterieError('COTERIE_E_INVITATION', message, { cause });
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

function parsed(line: string): Message {
  try {
    return { ...(JSON.parse(line) as Message) };
  } catch (cause) {
    throw refusal('the other side has sent something that is not JSON', cause);
  }
}
