import assert from 'node:assert/strict';
import { plugin as locks } from '@coterie/engine-locks';
import { CsError } from '@coterie/sdk';
import { cluster, type Settings, type SimulatedCluster } from '@coterie/testkit';
import { MoveProgram, Program, SERVICE, SamRequest } from '../dist/client-wire.js';
import { plugin } from '../dist/index.js';
import { NAME, schema } from './lab.js';

const SECTION = { name: NAME, command: 'serve', singleton: 'yes', backoff: 100, max_restarts: 1 };

describe('a singleton', () => {
  let nodes: SimulatedCluster;
  let starts: { readonly node: number; readonly fence: bigint; readonly beside: number }[];
  let first: number;

  const places = (): number[] => nodes.ids.flatMap((id) => nodes.programs(id).running.map(() => id));
  const others = (): number[] => nodes.ids.filter((id) => id !== first);
  const key = (id: number, name: string): unknown =>
    nodes.node(id).executive.database.get(`resources.process.${NAME}.${name}`)?.value;
  const edit = (settings: Settings): void =>
    nodes.reload({ sam: { process: [{ ...SECTION, ...settings }] } });

  /** The kinds of problems that any node reports, once they have settled. */
  async function problems(): Promise<string[]> {
    await nodes.run(2000);
    const keys = nodes.ids.flatMap((id) => nodes.node(id).executive.database.keys('runtime.problem.sam.'));
    return [...new Set(keys.map((each) => each.split('.').at(-1)!))].sort();
  }

  async function nextStart(limit?: number): Promise<number> {
    const { length } = starts;
    assert.ok(await nodes.runUntil(() => starts.length > length, limit));
    return starts.at(-1)!.node;
  }

  async function ask(node: number, request: number, to?: number): Promise<number | undefined> {
    const client = nodes.node(node).connect(SERVICE);
    let result: number | undefined;
    client.onFrame = ({ error }) => void (result = error);
    if (to === undefined) client.request(request, Program, { id: NAME });
    else client.request(request, MoveProgram, { id: NAME, to });
    await nodes.runUntil(() => result !== undefined);
    await nodes.run(200);
    return result;
  }

  beforeEach(async () => {
    starts = [];
    nodes = cluster({
      nodes: 3,
      plugins: [
        { name: 'sam', plugin, schema },
        { name: 'locks', plugin: locks },
      ],
      config: { sam: { process: [SECTION] } },
    });
    for (const node of nodes.ids) {
      nodes.programs(node).install('serve', (program) => {
        // Only SIGKILL ends it, after the 5 s of kill_timeout.
        program.onSignal = () => undefined;
        const fence = BigInt(program.what.environment['COTERIE_LOCK_FENCE']!);
        starts.push({ node, fence, beside: places().length - 1 });
      });
    }
    nodes.start();
    first = await nextStart();
    await nodes.run(2000);
  });

  afterEach(() => {
    for (const [i, { node, fence, beside }] of starts.entries()) {
      assert.equal(beside, 0);
      if (i > 0 && starts[i - 1]!.node !== node) assert.ok(fence > starts[i - 1]!.fence);
    }
  });

  it('runs on one node, which all nodes name', () => {
    assert.deepEqual(places(), [first]);
    for (const id of nodes.ids)
      assert.deepEqual([key(id, 'node'), key(id, 'state')], [first, id === first ? 'running' : 'standby']);
  });

  it('stays while another node fails and returns, and through an edit of backoff', async () => {
    nodes.crash(others()[0]!);
    await nodes.run(20_000);
    nodes.start(others()[0]!);
    await nodes.settled();
    edit({ backoff: 200 });
    await nodes.run(10_000);
    assert.deepEqual([starts.length, places(), key(others()[0]!, 'node')], [1, [first], first]);
  });

  describe('on a node that is quarantined', () => {
    const isQuarantined = (): boolean =>
      nodes.node(first).executive.database.get(`runtime.ring.quarantined.${first}`) !== undefined;

    /** Stalls the ring again and again without costing the node its lock. Returns at the verdict. */
    async function sicken(): Promise<void> {
      nodes.reload({ totem: { quarantine: 'yes', token: 400, token_coefficient: 0, consensus: 3000 } });
      for (let cuts = 0; cuts < 20 && !isQuarantined(); cuts++) {
        nodes.partition([first], others());
        await nodes.run(1400);
        nodes.heal();
        await nodes.runUntil(isQuarantined, 600);
      }
      assert.deepEqual([isQuarantined(), starts.length], [true, 1]);
    }

    it('gets the time to end, and then moves at once', async () => {
      edit({ kill_timeout: 2000 });
      await sicken();
      await nodes.run(1950);
      assert.deepEqual(places(), [first]);
      assert.notEqual(await nextStart(150), first);
      await nodes.run(500);
      assert.deepEqual(nodes.node(others()[0]!).view?.members, others());
    });

    it('keeps its node in the ring no longer than a dead machine would stall it', async () => {
      edit({ kill_timeout: 60_000 });
      await sicken();
      assert.ok(await nodes.runUntil(() => nodes.node(others()[0]!).view?.members.length === 2, 3600));
      assert.notEqual(await nextStart(1500), first);
    });

    it('does not return there after a loss of quorum, unless no other node can run it', async () => {
      await sicken();
      const holder = await nextStart();
      nodes.crash(others().find((id) => id !== holder)!);
      await nodes.run(6000);
      nodes.partition([first], [holder]);
      await nodes.run(6000);
      assert.deepEqual(places(), []);
      nodes.heal();
      assert.equal(await nextStart(), holder);
      await ask(holder, SamRequest.stop);
      await nodes.run(3000);
      assert.deepEqual(places(), [first]);
    });
  });

  it('gets its whole kill_timeout when its node stops, and then moves at once', async () => {
    nodes.leave(first);
    await nodes.run(4990);
    assert.deepEqual(places(), [first]);
    assert.notEqual(await nextStart(100), first);
  });

  for (const stopping of [false, true]) {
    it(`moves when its node is cut off${stopping ? ' during a long stop' : ''}`, async () => {
      edit({ kill_timeout: 60_000 });
      if (stopping) nodes.node(first).connect(SERVICE).request(SamRequest.stop, Program, { id: NAME });
      nodes.partition([first], others());
      const second = await nextStart(15_000);
      nodes.heal();
      await nodes.run(20_000);
      assert.deepEqual([starts.length, places(), key(first, 'node')], [2, [second], second]);
    });
  }

  it('has a lease that ends before its successor starts, if its node is cut off and then hangs', async () => {
    const program = nodes.programs(first).running[0]!;
    let deadline = Infinity;
    const lease = ({ duration, grace }: { duration: number; grace: number }): void => {
      // The daemon may hang after any renewal.
      deadline = Math.max(deadline === Infinity ? 0 : deadline, nodes.now + duration + grace);
    };
    Object.assign(program, { lease });
    nodes.partition([first], others());
    await nextStart();
    assert.ok(deadline < nodes.now, `${deadline - nodes.now} ms too late`);
  });

  it('moves when it has used up its restarts, and returns only after "sam start"', async () => {
    nodes.programs(first).running[0]!.exit(1);
    assert.equal(await nextStart(), first);
    nodes.programs(first).running[0]!.exit(1);
    assert.notEqual(await nextStart(100), first);
    assert.equal(key(first, 'state'), 'failed');
    assert.equal(key(first, 'reason'), 'it exited with code 1, after 1 restart');
    await nodes.run(200);
    assert.equal(await ask(first, SamRequest.move, first), CsError.BAD_OPERATION);
    await ask(first, SamRequest.start);
    assert.equal(await ask(first, SamRequest.move, first), CsError.OK);
    assert.deepEqual(places(), [first]);
  });

  it('has a failed node as its standby again after retry_after, and stays where it is', async () => {
    edit({ policy: 'quit', retry_after: 10_000 });
    await nodes.run(100);
    nodes.programs(first).running[0]!.exit(1);
    const second = await nextStart();
    assert.deepEqual(await problems(), ['program_failing']);
    await nodes.run(30_000);
    assert.deepEqual([key(first, 'state'), places(), await problems()], ['standby', [second], []]);
    await ask(first, SamRequest.stop);
    assert.equal(key(first, 'state'), 'stopped');
  });

  it('is reported while it has no standby, and while it runs nowhere', async () => {
    assert.deepEqual(await problems(), []);
    for (const id of others()) await ask(id, SamRequest.stop);
    assert.deepEqual(await problems(), ['no_standby']);
    await ask(first, SamRequest.stop);
    assert.deepEqual(await problems(), ['singleton_down']);
    for (const id of others()) await ask(id, SamRequest.start);
    assert.deepEqual(await problems(), []);
  });

  it('is reported after an exit with 0, unless it is a one-shot job', async () => {
    nodes.programs(first).running[0]!.exit(0);
    assert.deepEqual(await problems(), ['singleton_down']);
    edit({ policy: 'quit' });
    assert.deepEqual(await problems(), []);
  });

  it('is not reported as down by a node without quorum', async () => {
    nodes.partition([first], others());
    await nextStart();
    assert.deepEqual(await problems(), []);
  });

  it('moves straight to the node that an operator names', async () => {
    const route = [others()[1]!, first, others()[0]!, first];
    for (const to of route) assert.equal(await ask(2, SamRequest.move, to), CsError.OK);
    assert.deepEqual(
      starts.map(({ node }) => node),
      [first, ...route],
    );
    assert.equal(await ask(1, SamRequest.move, 0), CsError.OK);
    assert.deepEqual(places(), [(first % 3) + 1]);
  });

  it('restarts in place', async () => {
    assert.equal(await ask(others()[0]!, SamRequest.restart), CsError.BAD_OPERATION);
    assert.equal(await ask(first, SamRequest.restart), CsError.OK);
    edit({ user: 'web' });
    await nextStart();
    assert.deepEqual(
      starts.map(({ node }) => node),
      [first, first, first],
    );
  });

  it('does not move after it has done its work', async () => {
    nodes.programs(first).running[0]!.exit(0);
    await nodes.run(10_000);
    assert.equal(starts.length, 1);
  });

  it('moves when its section is removed on its node', async () => {
    nodes.reload({ sam: { process: [] } }, first);
    assert.notEqual(await nextStart(), first);
    await nodes.run(1000);
    assert.equal(key(first, 'state'), undefined);
  });

  for (const name of ['renamed', NAME]) {
    it(`does not overlap when a rename on the standbys is ${name === NAME ? 'undone' : 'completed'}`, async () => {
      nodes.reload({ sam: { process: [{ ...SECTION, name: 'renamed' }] } }, ...others());
      await nodes.run(3000);
      edit({ name });
      await nodes.run(500);
      if (name === NAME) nodes.leave(first);
      await nextStart(7000);
    });
  }

  it('cannot be moved without quorum', async () => {
    nodes.partition([first], others());
    await nextStart();
    assert.equal(await ask(first, SamRequest.move, 0), CsError.NO_RESOURCES);
  });
});
