import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { QuorumProgram, cluster, pluginIn, type SimulatedCluster } from '@coterie/testkit';

const SAM = join(ROOT, 'packages/engine-sam');
const NAME = 'web';

/** The section of the program `web` as version 0.1.0 has written it down: with the defaults of that version, in its order. */
const SECTION =
  '{"name":"web","command":"serve","on_daemon_stop":"keep","policy":"restart","requires_quorum":false,' +
  '"health_check":"exit","health_interval":10000,"warn_signal":"SIGTERM","kill_timeout":5000,"backoff":1000,"backoff_max":60000}';

/** The files are those of version 0.1.0. Do not change them: every later version has to open them. */
describe('The state folder of the first release', () => {
  it('has the number of the last ring, and no ring gets it again', async () => {
    const c = cluster({ nodes: 1 });
    c.disk(1).write('ringid_1', Uint8Array.of(0x0d, 1, 0, 0, 0, 0, 0, 0));
    c.start();
    await c.settled();
    assert.ok(c.node(1).view!.ring.sequence > 0x10d);
  });

  it('has the highest expected votes, which still count', async () => {
    const c = cluster({ nodes: 3, config: { quorum: { expected_votes_tracking: 1 } } });
    for (const id of c.ids) c.disk(id).write('ev_tracking', Uint8Array.of(6, 0, 0, 0));
    assert.deepEqual(await verdicts(c), [false, false, false]);
  });

  it('has the last primary component, whose minority stays out', async () => {
    const c = cluster({ nodes: 5, config: { quorum: { provider: 'corosync_ykd' } } });
    const session = { id: 7, members: [3, 4, 5] };
    const text = JSON.stringify({ id: 7, lastPrimary: session, ambiguous: [] });
    for (const id of session.members) c.disk(id).write('ykd.json', Buffer.from(text));
    assert.deepEqual(await verdicts(c, 1, 2, 3), [false, false, false]);
  });

  it('has the programs that go on without a daemon, which the next one takes over', async () => {
    const settings = { name: NAME, command: 'serve', on_daemon_stop: 'keep' };
    const c = cluster({ nodes: 1, plugins: [await pluginIn(SAM)], config: { sam: { process: [settings] } } });
    c.programs(1).install('serve', () => undefined);
    c.start();
    await c.settled();
    const [program] = c.programs(1).running;
    assert.ok(program);
    c.crash(1);
    const { pid, birth } = program;
    const kept = [{ name: NAME, pid, birth, instance: 5, section: SECTION }];
    c.disk(1).write('sam.json', Buffer.from(JSON.stringify(kept)));
    c.start(1);
    await c.settled();
    const instance = () => c.node(1).executive.database.get(`resources.process.${NAME}.instance`)?.value;
    assert.ok(await c.runUntil(() => instance() !== undefined));
    assert.deepEqual([c.programs(1).running, program.signals, instance()], [[program], [], 5]);
  });
});

/** Starts the nodes, and returns whether each is quorate once they agree. */
async function verdicts(c: SimulatedCluster, ...ids: readonly number[]): Promise<(boolean | undefined)[]> {
  c.start(...ids);
  await c.settled();
  const programs = c.nodes.map((node) => new QuorumProgram(c, node));
  assert.ok(await c.runUntil(() => programs.every(({ verdict }) => verdict !== undefined)));
  return programs.map(({ verdict }) => verdict?.quorate);
}
