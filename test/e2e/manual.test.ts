import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, renameSync } from 'node:fs';
import {
  describeWith,
  freeTcpPort,
  freeUdpPorts,
  killAll,
  launch,
  program,
  until,
} from '@coterie/test-support';
import { ManualProject } from '@coterie/test-support/manual/manual-project';
import { KEY } from '@coterie/test-support/members/member-program';

const TIMEOUT_MS = 60_000;
const REPLICAS = [0, 1, 2];

describeWith([program('setpriv')], 'The service of the manual', function () {
  this.timeout(300_000);
  const replicas: ChildProcess[] = [];
  const ports: number[] = [];
  let project: ManualProject;
  let members: string;

  before(async () => {
    project = new ManualProject();
    members = (await freeUdpPorts(3)).map((port) => `127.0.0.1:${port}`).join(' ');
    for (const i of REPLICAS) ports[i] = await freeTcpPort();
  });

  after(async () => {
    await killAll(replicas);
    project.remove();
  });

  /** Starts some replicas, and waits until all are ready. */
  async function start(some: readonly number[]): Promise<void> {
    const log = project.path('log');
    for (const i of some) {
      const env = { ...project.env, MEMBERS: members, KEY, TOKEN: KEY, PORT: `${ports[i]}` };
      replicas[i] = launch([process.execPath, 'dist/main.js'], { cwd: project.folder, env, log });
    }
    for (const port of ports)
      await until(
        () =>
          fetch(`http://127.0.0.1:${port}/readyz`, { method: 'HEAD' }).then(
            ({ ok }) => ok,
            () => false,
          ),
        () => `a ready replica:\n${readFileSync(log, 'utf8')}`,
        TIMEOUT_MS,
      );
  }

  async function stop(i: number): Promise<void> {
    assert.ok(replicas[i]!.kill('SIGTERM'));
    await once(replicas[i]!, 'exit');
  }

  async function call(i: number, method: string, ...args: unknown[]): Promise<unknown> {
    // An idle connection could time out while a command blocks this process.
    const headers = { authorization: `Bearer ${KEY}`, connection: 'close' };
    const response = await fetch(`http://127.0.0.1:${ports[i]}/api/stock/${method}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(args),
    });
    const answer: unknown = await response.json();
    assert.ok(response.ok, JSON.stringify(answer));
    return answer;
  }

  it('is deployed with members, upgraded, migrated, backed up and restored', async () => {
    project.compile();
    await start(REPLICAS);
    await call(0, 'restock', 'tea', 10);
    const id = (await call(1, 'order', 'tea', 2)) as string;
    assert.equal(await call(2, 'left', 'tea'), 8);
    assert.match(project.coterie('inspect', 'stock', 'orders'), /tea/);

    project.upgrade();
    project.compile();
    for (const i of REPLICAS) {
      await stop(i);
      await start([i]);
      await call(i, 'pay', id);
    }
    await until(
      () => project.coterie('call', 'stock', 'migrate').includes('done'),
      'the migration',
      TIMEOUT_MS,
    );

    project.coterie('backup', 'monday.backup');
    await call(0, 'order', 'tea', 5);
    await Promise.all(REPLICAS.map(stop));
    renameSync(project.path('data'), project.path('data.old'));
    for (const i of REPLICAS) project.coterie('restore', 'monday.backup', `data/${i + 1}`);
    await start(REPLICAS);
    for (const i of REPLICAS) {
      assert.equal(await call(i, 'left', 'tea'), 8);
      assert.deepEqual(await call(i, 'ordersOf', 'tea'), [[id, { item: 'tea', count: 2, status: 'paid' }]]);
    }
  });
});
