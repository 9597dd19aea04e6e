import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { definePlugin, LocalSocket, provide } from '@coterie/sdk';
import { temporaryFolder } from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import { cluster } from '@coterie/testkit';
import { SYSTEM_PATH } from '../dist/daemon/search-path.js';
import { plugin } from '../dist/index.js';
import { schema } from './lab.js';

describe("The PATH of a daemon that runs on another Node.js than the system's", () => {
  const pretend = pretending();
  let runDir: string;
  beforeEach(() => {
    runDir = fs.realpathSync(temporaryFolder('coterie-path-'));
    const { existsSync } = fs;
    pretend(fs, { existsSync: (path: string) => !path.endsWith('bin/node') && existsSync(path) });
  });
  afterEach(() => fs.rmSync(runDir, { recursive: true }));

  /** Returns the PATH of a program, of its health check, and of the program that a reload has started in its place. */
  async function paths(): Promise<unknown[]> {
    const socket = provide(LocalSocket, { useValue: { path: join(runDir, 'socket') } });
    const samWith = (command: string) => ({
      sam: { process: [{ name: 'web', command, health_command: 'check', health_interval: 500 }] },
    });
    const c = cluster({
      nodes: 1,
      plugins: [
        { name: 'socket', plugin: definePlugin({ provides: [socket] }) },
        { name: 'sam', plugin, schema },
      ],
      config: samWith('serve'),
    });
    const found = new Map<string, unknown>();
    for (const command of ['serve', 'check', 'later'])
      c.programs(1).install(command, (program) => {
        found.set(command, program.what.environment?.['PATH']);
        if (command === 'check') c.schedule.after(1, () => program.exit(0));
      });
    c.start();
    assert.ok(await c.runUntil(() => found.has('check')));
    c.reload(samWith('later'));
    assert.ok(await c.runUntil(() => found.has('later')));
    return [...found.values()];
  }

  it("leads its programs and their health checks to the daemon's Node.js", async () =>
    assert.deepEqual(await paths(), Array(3).fill(`${runDir}/sam-path:${SYSTEM_PATH}`)));

  it('has no folder to which other users can write', async () => {
    fs.chmodSync(runDir, 0o777);
    assert.deepEqual(await paths(), Array(3).fill(SYSTEM_PATH));
  });
});
