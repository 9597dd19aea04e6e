import { describeWith } from '@coterie/test-support';
import { MemoryCgroup, memoryCgroups } from '@coterie/test-support/memory-cgroup';
import { Project } from './project.js';

const LIMIT_MIB = 384;
/** A report takes 125 MiB beside these, and garbage about 40 more. */
const USED_MIB = 204;
const REPORT_ROWS = 120_000;

const ENGINES = `
import { existsSync, writeFileSync } from 'node:fs';
import { defineEngine, table } from 'coterie';
export const [orders, stock, users] = ['orders', 'stock', 'users'].map((name) => defineEngine({
  name,
  tables: { rows: table() },
  commands: { put: ({ rows }, key, row) => void rows.set(key, row) },
  queries: {
    // It lasts until its file is removed, so that the machine's speed does not matter.
    long(_, file) {
      writeFileSync(file, '');
      while (existsSync(file)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    },
    report: (_, length) => Array.from({ length }, (_, id) => ({ id, days: new Array(120).fill(0.5) })).length,
  },
  queryTimeout: { long: 120_000, report: 120_000 },
}));`;

const CLIENTS = `
const { existsSync, readFileSync, rmSync } = await import('node:fs');
const { setTimeout } = await import('node:timers/promises');
const [orders, stock, users] = Object.values(engines).map((engine) => member.use(engine).withOptions({ timeout: 120_000 }));`;

const REPEATED = `
await orders.report(1);
const usedKib = /RssAnon:\\s*(\\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))[1];
globalThis.cache = Buffer.alloc((${USED_MIB} * 1024 - usedKib) * 1024, 1);
for (let count = 0; count < 10; count++) assert.equal(await orders.report(${REPORT_ROWS}), ${REPORT_ROWS})`;

describeWith([memoryCgroups], `A member in a container of ${LIMIT_MIB} MiB`, function () {
  this.timeout(180_000);
  let project: Project;

  before(() => void (project = new Project()).write('engines.mjs', ENGINES));
  after(() => project.remove());

  async function run(code: string): Promise<void> {
    await using cgroup = new MemoryCgroup(LIMIT_MIB);
    await project.member(CLIENTS + code, [...cgroup.prefix, process.execPath]);
  }

  it('answers a quick report beside long ones of two other engines', () =>
    run(`
      const long = [orders.long('orders'), stock.long('stock')];
      while (!existsSync('orders') || !existsSync('stock')) await setTimeout(10);
      assert.equal(await Promise.race([users.report(1), setTimeout(30_000, 'it waits for the long ones')]), 1);
      for (const file of ['orders', 'stock']) rmSync(file);
      await Promise.all(long)`));

  it('repeats a report close to the limit', () => run(REPEATED));

  // V8 then knows no limit and keeps more garbage, and the kernel cannot act before the node does.
  it('repeats it also if that limit is simulated', () => {
    const preload = project.write('limit.cjs', `process.constrainedMemory = () => ${LIMIT_MIB} * 2 ** 20;`);
    return project.member(CLIENTS + REPEATED, [process.execPath, '--require', preload]);
  });
});
