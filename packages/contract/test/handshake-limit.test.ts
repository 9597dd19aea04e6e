import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import { limitHandshakes } from '../dist/client/handshake-limit.js';

describe('The handshakes with a daemon', () => {
  it('wait beyond 64, can be aborted meanwhile, and do not delay those with another daemon', async () => {
    const ends: (() => void)[] = [];
    const begin = (signal?: AbortSignal): Promise<void> =>
      limitHandshakes('frozen', signal, () => new Promise((resolve) => ends.push(resolve)));
    const running = Array.from({ length: 64 }, () => begin());
    const controller = new AbortController();
    const [aborted, last] = [begin(controller.signal), begin()];
    controller.abort(new Error('given up'));
    await assert.rejects(aborted, /given up/);
    assert.equal(await limitHandshakes('other', undefined, async () => 'welcome'), 'welcome');
    await turn();
    assert.equal(ends.length, 64);
    ends[0]!();
    await turn();
    assert.equal(ends.length, 65);
    for (const end of ends) end();
    await Promise.all([...running, last]);
  });
});
