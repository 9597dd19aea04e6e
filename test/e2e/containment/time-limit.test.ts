import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describeWith, program, rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';

const SOURCE = `import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  // The store cannot load its native part if the test claims that the machine has musl.
  durable: false,
  tables: { rows: table() },
  commands: {
    loop({ rows }) { rows.set('lost', 1); for (;;); },
    pid: () => process.pid,
    has: ({ rows }, key) => rows.has(key),
  },
});`;

function hasResidentThread(pid: number): boolean {
  const folder = `/proc/${pid}/task`;
  return readdirSync(folder).some((id) => readFileSync(`${folder}/${id}/comm`, 'utf8') === 'time-limit\n');
}

describeWith([program('setpriv'), program('taskset')], 'an endless command', function () {
  this.timeout(2 * PATIENCE_MS);
  // On one core, the limit's thread has to preempt the loop, which has real-time priority in a daemon of root.
  const core = /^Cpus_allowed_list:\s*(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'))![1]!;
  const oneCore = ['taskset', '--cpu-list', core];

  for (const [index, isNative] of [true, false].entries())
    for (const host of rotate(index, HOSTS))
      it(`is stopped on a ${host} with one core, by ${isNative ? 'the resident thread' : 'vm'}`, () => {
        // With this variable, node-gyp-build takes no files for glibc.
        const prefix = (): string[] => (isNative ? oneCore : [...oneCore, 'env', 'LIBC=musl']);
        return Deployment.of(host, SOURCE, { size: 1, prefix }, async (deployment) => {
          await using client = deployment.client(1);
          await assert.rejects(client.call('loop'), { code: 'COTERIE_E_CALL_TIME_LIMIT' });
          assert.equal(await client.call('has', 'lost'), false);
          assert.equal(hasResidentThread((await client.call('pid')) as number), isNative);
        });
      });
});
