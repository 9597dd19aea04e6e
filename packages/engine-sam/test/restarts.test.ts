import assert from 'node:assert/strict';
import type { Settings } from '@coterie/testkit';
import { Program, SERVICE, SamRequest } from '../dist/client-wire.js';
import { Lab, NAME } from './lab.js';

async function edit(lab: Lab, settings: Settings): Promise<void> {
  lab.cluster.reload({ sam: { process: [{ name: NAME, command: 'serve', ...settings }] } });
  await lab.cluster.run(2000);
}

describe('a program is not started again', () => {
  const edits: Settings = {
    backoff: 200,
    backoff_max: 900,
    max_restarts: 3,
    kill_timeout: 1,
    warn_signal: 'SIGINT',
    policy: 'quit',
    on_daemon_stop: 'keep',
    requires_quorum: 'yes',
    health_interval: 500,
  };
  for (const [key, value] of Object.entries(edits)) {
    it(`by an edit of ${key}`, async () => {
      const lab = await Lab.settled({});
      await edit(lab, { [key]: value });
      assert.deepEqual([lab.starts.length, lab.running.length], [1, 1]);
    });
  }

  it('by another order of its lines', async () => {
    const lab = await Lab.settled({ user: 'web', environment: 'A=1' });
    await edit(lab, { environment: 'A=1', user: 'web' });
    assert.equal(lab.starts.length, 1);
  });

  it('by any edit after "sam stop", but its next start has the edit', async () => {
    const lab = await Lab.settled({});
    const client = lab.cluster.node(1).connect(SERVICE);
    client.request(SamRequest.stop, Program, { id: NAME });
    await lab.until(() => lab.key('state') === 'stopped');
    await edit(lab, { user: 'web' });
    assert.equal(lab.starts.length, 1);
    client.request(SamRequest.start, Program, { id: NAME });
    await lab.until(() => lab.running[0]?.what.user === 'web');
  });

  it('by an edit of backoff after it has done its work', async () => {
    const lab = await Lab.settled({}, (program) => program.exit(0));
    await edit(lab, { backoff: 200 });
    assert.equal(lab.starts.length, 1);
  });

  it('by an edit while it outlives its daemon', async () => {
    const lab = await Lab.settled({ on_daemon_stop: 'keep' });
    lab.cluster.crash(1);
    await edit(lab, { on_daemon_stop: 'keep', backoff: 200 });
    lab.cluster.start(1);
    await lab.cluster.run(2000);
    assert.deepEqual([lab.starts.length, lab.key('state')], [1, 'running']);
  });

  it('by "sam start" while its daemon stops', async () => {
    const lab = await Lab.settled({ kill_timeout: 1000 }, (program) => (program.onSignal = () => undefined));
    const client = lab.cluster.node(1).connect(SERVICE);
    lab.cluster.leave(1);
    await lab.cluster.run(100);
    client.request(SamRequest.start, Program, { id: NAME });
    await lab.cluster.run(5000);
    assert.deepEqual([lab.starts.length, lab.running.length], [1, 0]);
  });

  it('by the failure or the return of another node', async () => {
    const lab = await Lab.settled({ requires_quorum: 'yes' }, undefined, 3);
    lab.cluster.crash(3);
    await lab.cluster.run(20_000);
    lab.cluster.start(3);
    await lab.cluster.settled();
    assert.deepEqual([lab.starts.length, lab.running.length], [1, 1]);
  });
});

describe('an edit without a restart', () => {
  it('applies to the running process', async () => {
    const lab = await Lab.settled({}, undefined, 2);
    const [program] = lab.running;
    lab.cluster.crash(2);
    await lab.cluster.run(20_000);
    await edit(lab, { requires_quorum: 'yes', warn_signal: 'SIGINT' });
    assert.deepEqual([program!.signals, lab.key('state')], [['SIGINT'], 'waiting for quorum']);
    await edit(lab, {});
    assert.equal(lab.key('state'), 'running');
  });
});
