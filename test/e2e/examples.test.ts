import assert from 'node:assert/strict';
import { join } from 'node:path';
import { articles } from '@acme/articles';
import { Counter } from '@acme/counter/client';
import { limiter } from '@acme/limiter';
import { presence } from '@acme/presence';
import { queue } from '@acme/queue';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { use } from '@coterie/sdk/define';
import { describeWith, program, ROOT, until, untilNone } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';
import { RunningProgram } from '@coterie/test-support/members/running-program';
import { retry } from './retry.js';

const PATIENCE = 30_000;
const HOUR = 3_600_000;
const NODES = [1, 2, 3];

describeWith([program('setpriv')], 'the examples on a cluster of three', function () {
  this.timeout(120_000);
  let cluster: Cluster;
  let failed = false;
  const programs: RunningProgram[] = [];

  before(async () => {
    cluster = await startRing({ nodes: 3, token: 1000, project: () => join(ROOT, 'examples/daemon') });
  });

  afterEach(async function () {
    failed ||= this.currentTest?.state === 'failed';
    for (const each of programs.splice(0)) each.kill();
    await whole();
  });

  after(() => endRing(cluster, failed));

  it('counter: every call gets a different number, and a restarted node gets the sum', async () => {
    const first = example('counter', 1, '5');
    assert.equal(await first.ended(), 0);
    assert.deepEqual(first.lines(/./), ['node 1: 5']);

    const counters = await Promise.all(NODES.map((id) => retry(() => Counter.connect(on(id)))));
    const got = await Promise.all(
      counters.flatMap((counter) => Array.from({ length: 20 }, () => retry(() => counter.add()))),
    );
    assert.deepEqual(
      got.sort((a, b) => Number(a - b)),
      Array.from({ length: 60 }, (_, i) => BigInt(6 + i)),
    );
    const watching = example('counter', 2);
    await watching.says(/^65$/);

    await cluster.node(3).kill();
    assert.equal(await retry(() => counters[0]!.add(1000n)), 1065n);
    await watching.says(/^1065$/);
    await whole();
    await using restarted = await retry(() => Counter.connect(on(3)));
    // The counters synchronise later than the process groups, for which `whole` waits.
    await untilNone(
      async () => {
        const sum = await restarted.read();
        return sum === 1065n ? undefined : `it is ${sum}`;
      },
      'the sum on node 3',
      PATIENCE,
    );
    for (const counter of counters) await counter.close();
  });

  it('articles: a command uses a service that its engine has brought, and an action writes to confdb', async () => {
    await using client = use(articles, on(1));
    assert.equal(await client.publish('Hello, World'), 'hello-world');
    await cluster.node(1).kill();
    await using confdb = await retry(() => ConfdbClient.connect(on(2)));
    await until(
      async () => (await confdb.get('cluster.articles.latest'))?.value === 'hello-world',
      'the key',
      2 * PATIENCE,
    );
  });

  it('limiter: all nodes have one budget, and a window ends although its node was killed', async () => {
    const clients = NODES.map((id) => use(limiter, on(id)));
    const calls = clients.flatMap((client) => Array.from({ length: 20 }, () => client.take('a', 25, HOUR)));
    assert.equal((await Promise.all(calls)).filter(Boolean).length, 25);

    assert.equal(await clients[2]!.take('b', 1, 2000), true);
    await cluster.node(3).kill();
    await untilNone(
      async () => ((await clients[0]!.take('b', 1, HOUR)) ? undefined : 'refused'),
      'a new window',
      PATIENCE,
    );
    await whole();
    assert.equal(await clients[2]!.take('a', 60, HOUR), false);
    assert.equal(await clients[2]!.take('a', 62, HOUR), true);
    for (const client of clients) await client.close();
  });

  it('queue: a job comes back after its visibility timeout, and outlives all nodes', async () => {
    await using near = use(queue, on(1));
    await using far = use(queue, on(3));
    assert.deepEqual([await near.add('wash'), await near.add('dry')], [1, 2]);
    assert.deepEqual(await far.take(1000), { id: 1, body: 'wash', receipt: 1 });
    const dry = await near.take(HOUR);
    assert.equal(dry?.body, 'dry');
    await cluster.node(3).kill();
    await untilNone(
      async () => ((await near.size()).ready === 1 ? undefined : 'hidden'),
      'the job',
      PATIENCE,
    );
    await assert.rejects(near.done(1), /receipt 1 has expired/);
    await near.done(dry.receipt);

    for (const id of [1, 2]) await cluster.node(id).die();
    await whole();
    assert.deepEqual(await far.take(HOUR), { id: 1, body: 'wash', receipt: 3 });
    assert.equal(await far.take(HOUR), undefined);
  });

  it('presence: a program leaves the list with its connection, or with its node', async () => {
    await using ann = use(presence, on(1));
    await using bob = use(presence, on(2));
    await using cat = use(presence, on(3));
    const left: string[] = [];
    ann.on('left', (name) => left.push(name));
    await ann.join('ann');
    await bob.join('bob');
    await cat.join('cat');
    assert.deepEqual(await cat.list(), ['ann', 'bob', 'cat']);
    await bob.close();
    await untilNone(() => (left.length === 1 ? undefined : left.join()), 'the first event', PATIENCE);
    await cluster.node(3).kill();
    await untilNone(() => (left.length === 2 ? undefined : left.join()), 'two events', PATIENCE);
    assert.deepEqual([left.sort(), await ann.list()], [['bob', 'cat'], ['ann']]);
  });

  it('resume: the program continues, on another node, where it was killed', async () => {
    const first = example('resume', 1, '1000000');
    await first.says(/^node 1: step 20$/);
    await cluster.node(1).kill();
    first.kill();
    const last = Number(/\d+$/.exec(first.lines(/step/).at(-1)!)![0]);
    const second = example('resume', 2, `${last + 10}`);
    assert.equal(await second.ended(), 0);
    const steps = second.lines(/step/).map((line) => Number(/\d+$/.exec(line)![0]));
    // The step after the last one may have been noted, but not printed.
    assert.ok(steps[0] === last + 1 || steps[0] === last + 2, `${last}, then ${steps[0]}`);
    assert.deepEqual(
      steps,
      steps.map((_, i) => steps[0]! + i),
    );
  });

  it('chat: all see the same lines in the same order, and learn who has left', async () => {
    const [ann, bob, cat] = ['ann', 'bob', 'cat'].map((name, i) => example('chat', i + 1, name)) as [
      RunningProgram,
      RunningProgram,
      RunningProgram,
    ];
    for (const each of [ann, bob, cat]) await each.says(/^\* 3 in chat\/lobby$/);
    for (let i = 1; i <= 10; i++) for (const each of [ann, bob, cat]) each.type(`line ${i}`);
    for (const each of [ann, bob, cat]) await each.says(/: line /, 30);
    assert.deepEqual(bob.lines(/: line /), ann.lines(/: line /));
    assert.deepEqual(cat.lines(/: line /), ann.lines(/: line /));

    await cluster.node(3).kill();
    for (const each of [ann, bob]) await each.says(/^\* cat went \(node-down\)$/);
    bob.endInput();
    assert.equal(await bob.ended(), 0);
    await ann.says(/^\* bob went \(leave\)$/);
  });

  function example(name: string, node: number, ...args: string[]): RunningProgram {
    const file = join(ROOT, 'examples', name, 'dist/example.js');
    const started = new RunningProgram(file, args, { COTERIE_RUN_DIR: cluster.node(node).runDir });
    programs.push(started);
    return started;
  }

  function on(node: number): { readonly runDir: string } {
    return { runDir: cluster.node(node).runDir };
  }

  /** Starts the killed nodes again, and waits for the ring of all. */
  async function whole(): Promise<void> {
    const killed = cluster.nodes.filter((node) => !node.running).map(({ id }) => id);
    await cluster.start(...killed);
    await cluster.agree(NODES, PATIENCE);
  }
});
