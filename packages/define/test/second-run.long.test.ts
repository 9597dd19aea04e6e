import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { threadCpuMs } from '../dist/handlers/time-limit/thread-cpu.js';
import { started } from './defined-engines.js';

const LIMIT_MS = 400;

/** Returns the call of a command that needs a second run, and that ends each run with `work`. */
async function commandWith(work: () => void): Promise<() => Promise<number>> {
  const lists = defineEngine({
    name: 'lists',
    handlerTimeout: LIMIT_MS,
    tables: { rows: table<{ list: number[] }>() },
    commands: {
      create({ rows }) {
        const list: number[] = [];
        rows.set('a', { list }).get('a')!.list.push(1);
        work();
        return list.length;
      },
    },
  });
  return (await started([lists], { nodes: 1 })).use(lists).create;
}

function spin(cpuMs: number): void {
  for (const until = threadCpuMs() + cpuMs; threadCpuMs() < until;);
}

describe('The second run of a command', () => {
  it('has the whole time limit for itself', async () => {
    const create = await commandWith(() => spin(0.6 * LIMIT_MS));
    assert.equal(await create(), 1);
  });

  it('is repeated without the first run if the time limit has ended it', async () => {
    let runs = 0;
    const create = await commandWith(() => {
      if (++runs === 2) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    });
    assert.deepEqual([await create(), runs], [1, 3]);
  });

  it('fails the command if it never ends', async () => {
    let runs = 0;
    const create = await commandWith(() => spin(++runs === 1 ? 0 : Infinity));
    await assert.rejects(create(), /400 ms/);
  });
});
