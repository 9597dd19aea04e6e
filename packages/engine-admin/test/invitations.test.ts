import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer as createTcpServer, type AddressInfo, type Socket } from 'node:net';
import { createServer } from 'node:tls';
import { Conversation } from '../dist/cli/cluster/conversation.js';
import { Invitations } from '../dist/cli/cluster/invitations.js';
import { fingerprintOf, formatToken, newToken, parseToken, type Token } from '../dist/cli/cluster/token.js';
import { TLS } from '../dist/psk.js';

const PATIENCE = 30_000;
const key = randomBytes(256);
const REFUSED = { code: 'COTERIE_E_INVITATION' };

describe('invitations', function () {
  this.timeout(PATIENCE);
  let invitations: Invitations | undefined;
  let steps: string[];

  async function offer(lifetime = PATIENCE, keyThen = key): Promise<[Token, Token]> {
    steps = [];
    invitations = await Invitations.offer(
      { address: '127.0.0.1', port: 0, count: 2, lifetime, fingerprint: fingerprintOf(keyThen) },
      {
        list: async ({ name }) => {
          steps.push(`list ${name}`);
          return { node: 2, text: 'file', key };
        },
        promote: async (node) => void steps.push(`promote ${node}`),
      },
    );
    return invitations.tokens.map(parseToken) as [Token, Token];
  }

  async function join(token: Token, name: string, finish = true): Promise<void> {
    using inviter = await Conversation.open(token);
    inviter.send({ name, addresses: ['192.0.2.2'] });
    assert.deepEqual(await inviter.receive(PATIENCE), { node: 2, text: 'file', key: key.toString('base64') });
    if (!finish) return;
    inviter.send({ ready: true });
    assert.deepEqual(await inviter.receive(PATIENCE), { joined: true });
  }

  afterEach(() => invitations?.withdraw());

  it('have tokens that are read back, also with IPv6, and refused when cut short', () => {
    const token = newToken('2001:db8::1', 5405, fingerprintOf(key));
    assert.deepEqual(parseToken(formatToken(token)), token);
    const text = formatToken(token);
    for (let length = 0; length < text.length; length++)
      assert.throws(() => parseToken(text.slice(0, length)), REFUSED);
  });

  it('have tokens that are refused if any character has changed', () => {
    const text = formatToken(newToken('192.0.2.1', 5405, fingerprintOf(key)));
    // The last character also has bits that encode nothing.
    for (let at = 0; at < text.length - 1; at++)
      assert.throws(
        () => parseToken(text.slice(0, at) + (text[at] === 'A' ? 'B' : 'A') + text.slice(at + 1)),
        REFUSED,
      );
  });

  it('are not blamed for a server that hangs up, or for another program on the port', async () => {
    for (const [serve, why] of [
      [(socket: Socket) => socket.destroy(), /before it checked the token/],
      [(socket: Socket) => socket.resume().end('SSH-2.0-other\r\n'), /another program answers/],
    ] as const) {
      const server = createTcpServer(serve);
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const token = newToken('127.0.0.1', (server.address() as AddressInfo).port, fingerprintOf(key));
      await assert.rejects(Conversation.open(token), why).finally(() => server.close());
    }
  });

  it('work once each, and close the port after the last', async () => {
    const [first, second] = await offer();
    await join(first, 'b');
    await assert.rejects(join(first, 'b'), REFUSED);
    await join(second, 'c');
    await invitations!.closed;
    assert.deepEqual(steps, ['list b', 'promote 2', 'list c', 'promote 2']);
  });

  it('need both the id and the secret', async () => {
    const [first, second] = await offer();
    await assert.rejects(join({ ...first, secret: second.secret }, 'b'), REFUSED);
    await assert.rejects(join({ ...first, id: 'unknown' }, 'b'), REFUSED);
    assert.deepEqual(steps, []);
    await join(first, 'b');
  });

  it('let only the machine that got the key repeat an interrupted join', async () => {
    const [first] = await offer();
    await join(first, 'b', false);
    await assert.rejects(join(first, 'c'), /another machine has used it/);
    await join(first, 'b');
    assert.deepEqual(steps, ['list b', 'list b', 'promote 2']);
  });

  it('are not followed to a server that lacks the secret', async () => {
    let connections = 0;
    const server = createServer({ ...TLS, pskCallback: () => randomBytes(24) }, () => connections++);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const token = newToken('127.0.0.1', (server.address() as AddressInfo).port, fingerprintOf(key));
    await assert.rejects(Conversation.open(token), REFUSED).finally(() => server.close());
    assert.equal(connections, 0);
  });

  it('do not hand out a key that has replaced theirs', async () => {
    const [first] = await offer(PATIENCE, randomBytes(256));
    await assert.rejects(join(first, 'b'), /the key of the cluster has changed/);
  });

  it('outlast input that is malformed or too long, which reaches no file', async () => {
    const [first] = await offer();
    const name = 'b\n}\nsam {';
    for (const [input, why] of [
      ['no JSON\n', /not JSON/],
      ['null\n', /host name/],
      [`${JSON.stringify({ name, addresses: ['192.0.2.2'] })}\n`, /host name/],
      [`${JSON.stringify({ name: 'b', addresses: ['192.0.2.2\n}'] })}\n`, /IP addresses/],
      ['x'.repeat(5 << 20), /connection .* is lost/],
    ] as const) {
      using inviter = await Conversation.open(first);
      inviter.socket.write(input);
      await assert.rejects(inviter.receive(PATIENCE), why);
    }
    assert.deepEqual(steps, []);
    await join(first, 'b');
  });

  it('expire', async () => {
    const [first] = await offer(1);
    await invitations!.closed;
    await assert.rejects(join(first, 'b'), REFUSED);
  });

  it('are of no use to a connection that was opened before they ended', async () => {
    const [first] = await offer();
    using early = await Conversation.open(first);
    invitations!.withdraw();
    early.send({ name: 'b', addresses: ['192.0.2.2'] });
    await assert.rejects(early.receive(PATIENCE), REFUSED);
    assert.deepEqual(steps, []);
  });
});
