import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CsError } from '@coterie/contract';
import { type ConnectOptions, ServiceError, connect } from '@coterie/contract/client';
import { until } from '@coterie/test-support';
import { coded } from './coded.js';
import { FakeDaemon, SERVICE, welcome } from './fake-daemon.js';

describe('A client that starts together with the daemon', () => {
  let folder: string;
  let daemon: FakeDaemon;
  let listening: boolean;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'coterie-client-'));
    daemon = new FakeDaemon(folder);
    listening = false;
  });
  afterEach(async () => {
    if (listening) await daemon.stop();
    await rm(folder, { recursive: true });
  });

  async function listen(greeting = welcome()): Promise<void> {
    daemon.greeting = greeting;
    await daemon.listen();
    listening = true;
  }

  const open = (options: Partial<ConnectOptions> = {}) =>
    connect({ service: SERVICE, runDir: folder, ...options });

  it('is let in once the daemon has joined its ring', async () => {
    await listen(welcome(CsError.TRY_AGAIN));
    const opening = open();
    await until(() => daemon.greeted > 2);
    daemon.greeting = welcome();
    await (await opening).close();
  });

  it('says what it has waited for when the timeout expires', async () => {
    await listen(welcome(CsError.TRY_AGAIN));
    // Attempts let the time pass, so that a busy machine makes no fewer of them.
    const clock = mock.method(performance, 'now', () => 20 * daemon.greeted);
    await assert.rejects(
      open({ wait: 200 }).finally(() => clock.mock.restore()),
      (error) => {
        coded(
          'COTERIE_E_CLIENT_REFUSED',
          /^timed out after 0\.2 s waiting for .*coteried\.sock to join/,
        )(error);
        return error instanceof ServiceError && error.csError === CsError.TRY_AGAIN;
      },
    );
    assert.ok(daemon.greeted > 1, `${daemon.greeted} attempts`);
    const before = daemon.greeted;
    await assert.rejects(open({ wait: 0 }), coded('COTERIE_E_CLIENT_REFUSED', /refuses connections/));
    assert.equal(daemon.greeted, before + 1);
  });

  it('does not wait for what does not pass', async () => {
    await listen(welcome(CsError.ACCESS));
    await assert.rejects(open({ wait: 60_000 }), coded('COTERIE_E_CLIENT_REFUSED', /CS_ERR_ACCESS/));
    assert.equal(daemon.greeted, 1);
  });

  it('waits for a daemon that does not listen yet only if it is told to', async () => {
    await assert.rejects(open(), coded('COTERIE_E_CLIENT_ABSENT', /^no daemon listens/));
    await assert.rejects(
      open({ wait: 100 }),
      coded('COTERIE_E_CLIENT_ABSENT', /^timed out after 0\.1 s: no/),
    );
    const opening = open({ wait: 60_000 });
    await listen();
    await (await opening).close();
  });

  it('can be told to wait no longer', async () => {
    await listen(welcome(CsError.TRY_AGAIN));
    const aborter = new AbortController();
    const opening = open({ signal: aborter.signal });
    await until(() => daemon.greeted > 1);
    aborter.abort(new Error('enough'));
    await assert.rejects(opening, /enough/);
  });
});
