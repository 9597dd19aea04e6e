import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemTimers } from '../../dist/client/system-host.js';
import { loadedCode } from '../../dist/workers/launch.js';
import { versionsOf } from '../../dist/definition/identify.js';
import type { Report } from '../../dist/handlers/query-job.js';
import { Arena } from '../../dist/storage/memory/arena.js';
import type { QueryOutcome } from '../../dist/wire/index.js';
import { writeValue } from '../../dist/wire/values.js';
import { QueryPool } from '../../dist/workers/queries/query-pool.js';
import { ThreadBudget } from '../../dist/workers/queries/thread-budget.js';
import { ThreadLane } from '../../dist/workers/queries/thread-lane.js';
import { stuck } from './stuck-engine.js';

const budget = new ThreadBudget();

describe('query threads that are all stuck in native code', function () {
  this.timeout(120_000);

  it('are reported, refuse further queries, and serve again when they end', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'coterie-stuck-'));
    const reports: Report[] = [];
    const view = {
      arena: new Arena(),
      root: 0,
      now: 0,
      unsafeKeys: '',
      section: {},
      release: () => undefined,
    };
    const lane = new ThreadLane(
      {
        code: loadedCode(versionsOf(stuck)!.at(-1)!.source),
        timers: systemTimers,
        hold: () => view,
        report: (report) => reports.push(report),
        loadEnded: () => assert.fail('the engine has not loaded'),
      },
      new QueryPool({ budget: () => budget, processBytes: Infinity }, false),
    );
    const ask = (limitMs: number, ...call: unknown[]): Promise<QueryOutcome | undefined> =>
      new Promise((resolve) =>
        lane.run([
          { line: writeValue(call), limitMs, mode: 'plain', done: ({ outcome }) => resolve(outcome) },
        ]),
      );
    try {
      for (let count = 0; count < 4; count++) await ask(400, 'waitWhile', folder);
      assert.equal((await ask(10_000, 'one'))?.kind, 'unavailable');
      assert.match(String(Reflect.get(reports.at(-1)!, 'error')), /4 threads are stuck/);
    } finally {
      rmSync(folder, { recursive: true });
    }
    while ((await ask(10_000, 'one'))?.kind !== 'answered') await sleep(50);
    lane.stop();
  });
});
