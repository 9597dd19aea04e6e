import assert from 'node:assert/strict';
import { once } from 'node:events';
import { remote } from '@coterie/http/client';
import type { counter } from './processes/site.js';

describe('the timeout of a remote call', () => {
  it('does not send the command again when its timer fires early', async () => {
    let requests = 0;
    const silent: typeof fetch = async (_url, init) => {
      requests++;
      await once(init!.signal!, 'abort');
      throw init!.signal!.reason;
    };
    const urls = ['http://one.invalid', 'http://two.invalid'];
    // Timers drop the fraction.
    const client = remote<typeof counter>({
      engine: 'counter',
      urls,
      token: 't',
      timeout: 20.99,
      fetch: silent,
    });
    const counts: number[] = [];
    for (let call = 0; call < 20; call++) {
      requests = 0;
      await assert.rejects(client.add('a', 1), { code: 'COTERIE_E_CALL_TIMEOUT' });
      counts.push(requests);
    }
    // On a busy machine, a call may time out before its first request.
    assert.equal(Math.max(...counts), 1);
    await client.close();
  });
});
