import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CsError, empty, raw } from '@coterie/contract';
import { type Connection, RESPONSE, connect } from '@coterie/contract/client';
import { until } from '@coterie/test-support';
import { FakeDaemon, LARGEST, N, SERVICE, frame, response, welcome } from './fake-daemon.js';

const requests = { count: 3 };

/** The error of what a program does in a function of its own, which the stack has to name. */
async function failure(work: () => Promise<unknown> | undefined): Promise<Error> {
  async function program(): Promise<unknown> {
    return await work();
  }
  try {
    await program();
  } catch (error) {
    assert(error instanceof Error);
    assert.match(error.stack ?? '', /^ +at (async )?program \(.*stacks\.test/m);
    return error;
  }
  assert.fail('nothing went wrong');
}

describe('Errors of a connection lead to who has called', () => {
  let folder: string;
  let daemon: FakeDaemon;
  let connection: Connection;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'coterie-client-'));
    daemon = new FakeDaemon(folder);
    await daemon.listen();
    connection = await open();
  });
  afterEach(async () => {
    await connection.close();
    await daemon.stop();
    await rm(folder, { recursive: true });
  });

  const open = () => connect({ service: SERVICE, requests, runDir: folder });
  const count = () => connection.call(3, empty, undefined, N);

  it('when a service refuses, with the name of the request', async () => {
    daemon.onRequest = () => daemon.socket.write(response(0, CsError.BUSY));
    assert.equal((await failure(count)).message, 'request count: CS_ERR_BUSY');
    const nameless = await failure(() => connection.call(4, empty, undefined, N));
    assert.equal(nameless.message, 'request 4: CS_ERR_BUSY');
  });

  it('when an answer makes no sense, or there is too much to send', async () => {
    daemon.onRequest = () => daemon.socket.write(frame(RESPONSE, 3, CsError.OK, raw, Buffer.alloc(3)));
    assert.match((await failure(count)).message, /^the answer to request count: n: 3 bytes/);
    const big = () => connection.call(3, empty, undefined, N, { tail: new Uint8Array(LARGEST) });
    assert.match((await failure(big)).message, /^request count takes \d+ bytes/);
    const bigger = () => connection.send(3, empty, undefined, new Uint8Array(LARGEST));
    assert.match((await failure(bigger)).message, /^request count takes \d+ bytes/);
  });

  it('when the connection is lost, each with the reason', async () => {
    const failures = [failure(count), failure(count), failure(() => connection.events(1, N).next())];
    await until(() => daemon.requests.length === 1);
    daemon.socket.destroy();
    const [first, second, loop] = await Promise.all(failures);
    const reason = await connection.closed;
    assert.ok(reason);
    assert.equal(first?.message, `request count: ${reason.message}`);
    assert.deepEqual([first.cause, second?.cause, loop?.cause], [reason, reason, reason]);
    for (const late of [count, () => connection.send(3, empty, undefined), () => connection.drained()]) {
      assert.match((await failure(late)).message, /closed the connection/);
    }
  });

  it('when there is no connection', async () => {
    daemon.greeting = welcome(CsError.NOT_EXIST);
    await failure(open);
    daemon.greeting = Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n'.repeat(3));
    await failure(open);
    await failure(() => connect({ service: SERVICE, path: join(folder, 'none') }));
  });
});
