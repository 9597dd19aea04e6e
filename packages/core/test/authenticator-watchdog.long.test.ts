import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

describe("The watchdog of a plugin's Authenticator", () => {
  async function outcomeOf(workerData: {
    hashMs: number;
    requests: number;
    rounds: number;
  }): Promise<string> {
    const worker = new Worker(new URL('authenticator-thread.js', import.meta.url), { workerData });
    try {
      return ((await once(worker, 'message')) as [string])[0];
    } finally {
      await worker.terminate();
    }
  }

  it('does not add up the work of several requests, or the parts of one request between its pauses', async () => {
    assert.equal(await outcomeOf({ hashMs: 350, requests: 3, rounds: 3 }), 'all are answered');
  });

  it('stops an endless loop in one request', async () => {
    assert.match(
      await outcomeOf({ hashMs: Infinity, requests: 16, rounds: 1 }),
      /^the watchdog stopped a callback of authenticate/,
    );
  });
});
