import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join as path } from 'node:path';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { join, type Member } from '@coterie/member';
import { until } from '@coterie/test-support';
import { joining, MemberProject, onPorts } from '@coterie/test-support/members/member-program';
import { freePorts } from '../../dist/free-ports.js';

const ACQUIRE = `
  import { LocksClient } from '@coterie/engine-locks/client';
  await (await LocksClient.connect({ runDir: process.argv[1] })).acquire('job');
  process.exit();`;

describe('the log of a member', function () {
  this.timeout(120_000);
  let runDir: string;
  before(() => void (runDir = mkdtempSync(path(tmpdir(), 'coterie-log-'))));
  after(() => rmSync(runDir, { recursive: true, force: true }));

  it('says why the last replica waits after Ctrl-C, and a second one ends it', async () => {
    const project = new MemberProject();
    const members = onPorts(await freePorts(3));
    const settings = { totem: { token: 2000 }, quorum: { handover_timeout: 600_000 } };
    const write = `await member.ready;
      await (await (await CheckpointsClient.connect(member)).open('orders')).set('a', new Uint8Array(1));
      console.log('written');
      setInterval(() => {}, 1000);`;
    try {
      const replicas = [1, 2, 3].map((node) => project.start(joining({ members, node, settings }) + write));
      for (const replica of replicas) await replica.says(/^written$/m);
      for (const { child } of replicas) child.kill('SIGINT');
      const last = () => replicas.find(({ said }) => /MEMBER_LEAVING: waits up to 600 s/.test(said));
      await project.until(() => last() !== undefined, 'the reason for the wait');
      last()!.child.kill('SIGINT');
      assert.equal(await last()!.ended(), 'SIGINT');
    } finally {
      await project.remove();
    }
  });

  it("has no warning and no daemon's terms in a start, a rolling restart and a stop, but names a wait that lasts", async () => {
    const members = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const lines: string[] = [];
    const log = (level: string, message: string): void => void lines.push(`${level} ${message}`);
    const settings = { totem: { token: 5000 }, quorum: { founding_timeout: 600_000 } };
    const start = (node: number) =>
      join({ cluster: 'quiet', members, key: false, runDir: false, log, settings, node });
    const all = await Promise.all([start(0), start(1)]);
    try {
      const waits = () => lines.filter((line) => /^warn .*accepts no writes: it waits for node 3/.test(line));
      await until(
        () => waits().length === 2,
        () => lines.join('\n'),
        60_000,
      );
      const running: Member[] = all;
      running.push(await start(2));
      await Promise.all(running.map(({ ready }) => ready));
      assert.equal(waits().length, 2);
      lines.length = 0;
      for (const node of [0, 1, 2]) {
        await LocksClient.connect(running[node]);
        await running[node]!.close();
        await (running[node] = await start(node)).ready;
      }
    } finally {
      for (const member of all) await member.close();
    }
    // A busy machine can delay a member, which is worth its warning. And with this long timeout, Totem can take a
    // member that leaves within 2.5 s of its last join for one that is cut off.
    const unwanted =
      /^(warn|error) (?!COTERIE_W_MEMBER_SLOW|totem: node . is reachable)|daemon|cmap|primary component|client disconnected/;
    assert.deepEqual(
      lines.filter((line) => unwanted.test(line)),
      [],
    );
  });

  for (const thread of ['program', 'worker'] as const)
    it(`has no wait for a successor when all members of join.local close, in the ${thread}'s thread`, async () => {
      const lines: string[] = [];
      const settings = { totem: { token: 5000 }, quorum: { handover_timeout: 600_000 } };
      const members = await join.local(3, { thread, settings, log: (_, line) => void lines.push(line) });
      await Promise.all(members.map(({ ready }) => ready));
      await using checkpoints = await CheckpointsClient.connect(members[0]);
      await (await checkpoints.open('orders')).set('a', new Uint8Array(1));
      if (thread === 'program') await Promise.all(members.map((member) => member.close()));
      else for (const member of members) await member.close();
      assert.doesNotMatch(lines.join('\n'), /STATE_HANDOVER/);
    });

  it('has no warning for a session that ended while it was apart, and no address for metrics', async () => {
    const members = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const lines: string[] = [];
    const log = (level: string, message: string): void => void lines.push(`${level} ${message}`);
    // The last member to leave would wait for another to take its table.
    const settings = { quorum: { handover_timeout: 0 } };
    const options = { cluster: 'log', members, key: false, runDir: false, log, settings } as const;
    await using first = await join({ ...options, node: 0, runDir });
    await using second = await join({ ...options, node: 1 });
    await using third = await join({ ...options, node: 2, thread: 'program' });
    await Promise.all([first.ready, second.ready, third.ready]);
    await using checkpoints = await CheckpointsClient.connect(third);
    await checkpoints.open('orders');
    await using locks = await LocksClient.connect(third);
    await locks.acquire('job');
    // This blocks the third member until the others have given its lock away.
    execFileSync(process.execPath, ['--input-type=module', '-e', ACQUIRE, runDir], {
      cwd: import.meta.dirname,
      timeout: 60_000,
    });
    const ended = (): string[] => lines.filter((line) => line.includes('has ended its sessions'));
    await until(
      () => ended().length > 0,
      () => lines.join('\n'),
    );
    for (const line of ended()) assert.match(line, /^info /);
    assert.doesNotMatch(lines.join('\n'), /metrics are at/);
  });
});
