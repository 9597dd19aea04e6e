import assert from 'node:assert/strict';
import { CsError } from '@coterie/contract';
import { BlockPool } from '@coterie/contract/internal';
import { StreamConnection } from '../../dist/ipc/stream-connection.js';
import { hello, request } from './raw-client.js';

describe('The stream of a client', () => {
  /** The client reads nothing. */
  function connect(answer: object, greeting = hello(7)) {
    const [written, calls]: [Buffer[], string[]] = [[], []];
    const stream = {
      peer: { pid: 1, uid: 0, gid: 0 },
      write: (bytes: Uint8Array) => written.push(Buffer.from(bytes)),
      close: (now: boolean) => calls.push(now ? 'cut' : 'end'),
    };
    const router = { accept: () => answer, opened: () => calls.push('opened'), closed: String };
    const ports = { router, nodeId: 1, log: { debug: String } };
    const host = { ports, pool: new BlockPool(), dirty: String, settled: String, ended: String };
    const connection = new StreamConnection(stream as never, host as never);
    connection.data(greeting);
    connection.flush();
    return { connection, calls, received: Buffer.concat(written) };
  }

  it('carries the reason for a refusal only if the client can act on it, and then ends', () => {
    const { TRY_AGAIN, NOT_SUPPORTED, ACCESS, NOT_EXIST } = CsError;
    for (const error of [TRY_AGAIN, NOT_SUPPORTED, ACCESS, NOT_EXIST]) {
      const { calls, received } = connect({ error, reason: 'because' });
      assert.deepEqual(
        [received.readInt32LE(16), received.includes('because'), calls],
        [error, error !== NOT_EXIST, ['end']],
      );
    }
  });

  it('is accepted only with a handshake in its own version', () => {
    const accepted = { handle: 1 };
    assert.deepEqual(connect(accepted).calls, ['opened']);
    assert.equal(connect(accepted, hello(7, 2)).received.readInt32LE(16), CsError.VERSION);
    for (const wrong of [request(0, hello(7).subarray(16)), request(-1, Buffer.alloc(4))])
      assert.deepEqual(connect(accepted, wrong).calls, ['cut']);
  });

  it('belongs to a diagnostic tool only if its handshake says so', () => {
    const diagnostic = hello(7);
    diagnostic.writeUInt32LE(1, 4);
    assert.deepEqual(
      [hello(7), diagnostic].map((each) => connect({ handle: 1 }, each).connection.diagnostic),
      [false, true],
    );
  });

  it('has room for a frame up to the limit of unread bytes, and none once it is closed', () => {
    const { connection } = connect({ handle: 1 });
    const { unread } = connection;
    assert.ok(connection.reserve('event', 24, unread + 24));
    assert.equal(connection.reserve('event', 24, unread + 23), undefined);
    connection.commit();
    assert.equal(connection.unread, unread);
    connection.close('enough');
    assert.equal(connection.reserve('event', 24), undefined);
  });

  it('marks a frame as a response or an event', () => {
    const { received } = connect({ error: CsError.ACCESS, reason: 'because' });
    assert.deepEqual([received.readUInt32LE(4), received.readUInt32LE(received.readInt32LE(8) + 4)], [0, 1]);
  });
});
