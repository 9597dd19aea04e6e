import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CoterieError, CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { LocksClient, type Lock } from '@coterie/engine-locks/client';
import { describeWith, program, ROOT, untilNone } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';

const PATIENCE = 30_000;
const NODES = [1, 2, 3];

describeWith([program('setpriv')], 'The client of engine-locks', function () {
  this.timeout(120_000);
  let cluster: Cluster;
  let failed = false;
  const clients: LocksClient[] = [];

  before(async () => {
    cluster = await startRing({ nodes: NODES.length, token: 1000 });
  });

  afterEach(async function () {
    failed ||= this.currentTest?.state === 'failed';
    for (const client of clients.splice(0)) await client.close();
  });

  after(() => endRing(cluster, failed));

  async function connect(node: number): Promise<LocksClient> {
    const client = await LocksClient.connect({ runDir: cluster.node(node).runDir });
    clients.push(client);
    return client;
  }

  const isCode = (code: string) => (error: unknown) => error instanceof CoterieError && error.code === code;
  const isAnswer = (code: CsError) => (error: unknown) =>
    error instanceof ServiceError && error.csError === code;

  /** Waits until a promise of the client has settled, and fails if it hangs. */
  async function settles<T>(promise: Promise<T>): Promise<T> {
    let over = false;
    const watched = promise.finally(() => (over = true));
    watched.catch(() => undefined);
    await untilNone(() => (over ? undefined : 'is pending'), 'the promise', PATIENCE);
    return watched;
  }

  it('runs callbacks one after the other, with growing numbers', async () => {
    const all = [await connect(1), await connect(2), await connect(3)];
    const fences: bigint[] = [];
    let inside = 0;
    const work = async ({ fence }: Lock) => {
      assert.equal(++inside, 1);
      fences.push(fence);
      await new Promise((resolve) => setImmediate(resolve));
      inside--;
      return fence;
    };
    const wanted = Array.from({ length: 60 }, (_, i) => all[i % 3]!.request('one', work));
    const results = await Promise.all(wanted);
    assert.deepEqual(
      fences,
      fences.toSorted((a, b) => (a < b ? -1 : 1)),
    );
    assert.deepEqual(new Set(results), new Set(fences));
    assert.equal(new Set(fences).size, 60);
    await untilNone(
      async () => {
        const { held, pending } = await all[0]!.query('one');
        return held.length + pending.length === 0 ? undefined : 'somebody has the lock still';
      },
      'the end',
      PATIENCE,
    );
  });

  it('gives a lock back after an error, and at the end of a block', async () => {
    const [one, two] = [await connect(1), await connect(2)];
    await assert.rejects(
      one.request('block', () => {
        throw new RangeError('made up');
      }),
      RangeError,
    );
    {
      await using lock = await one.acquire('block');
      assert.equal(await two.acquire('block', { ifAvailable: true }), undefined);
      assert.equal(await two.request('block', { ifAvailable: true }, (other) => other), undefined);
      const { held } = await two.query('block');
      assert.deepEqual(held, [
        { name: 'block', mode: 'exclusive', nodeId: 1, pid: process.pid, fence: lock.fence, orphan: false },
      ]);
    }
    await using again = await two.acquire('block');
    assert.equal(again.signal.aborted, false);
  });

  it('refuses names that are too long or empty', async () => {
    const one = await connect(1);
    await assert.rejects(one.acquire('x'.repeat(256)), isAnswer(CsError.NAME_TOO_LONG));
    await assert.rejects(one.acquire(''), isAnswer(CsError.INVALID_PARAM));
  });

  it('stops waiting when the signal aborts, and leaves nothing behind', async () => {
    const [one, two] = [await connect(1), await connect(2)];
    const held = await one.acquire('given up');
    const controller = new AbortController();
    const waiting = two.acquire('given up', { signal: controller.signal });
    waiting.catch(() => undefined);
    await untilNone(
      async () => ((await two.query('given up')).pending.length === 1 ? undefined : 'has not arrived'),
      'the request',
      PATIENCE,
    );
    controller.abort(new RangeError('enough'));
    await assert.rejects(settles(waiting), RangeError);
    await untilNone(
      async () => ((await one.query('given up')).pending.length === 0 ? undefined : 'has the request still'),
      'the list',
      PATIENCE,
    );
    await held.release();
    await (await settles(one.acquire('given up'))).release();
  });

  it('tells the holder who waits, and who has stolen the lock', async () => {
    const [one, two] = [await connect(1), await connect(2)];
    const lock = await one.acquire('polite', { mode: 'shared' });
    const wishes = lock.wanted();
    const waiting = two.acquire('polite');
    assert.deepEqual(await settles(wishes.next()), { done: false, value: { mode: 'exclusive' } });
    await lock.release();
    assert.deepEqual(await settles(wishes.next()), { done: true, value: undefined });
    const other = await settles(waiting);
    const lost = once(other.signal, 'abort');
    const stolen = one.request('polite', { steal: true }, ({ fence }) => fence);
    await settles(lost);
    assert.ok(isCode('COTERIE_E_LOCK_LOST')(other.signal.reason));
    assert.ok((await settles(stolen)) > other.fence);
  });

  it('fails a request whose lock was lost meanwhile', async () => {
    const [one, two] = [await connect(1), await connect(2)];
    const working = one.request('lost', async ({ signal }) => {
      const thief = two.acquire('lost', { steal: true });
      await once(signal, 'abort');
      await (await thief).release();
    });
    await assert.rejects(settles(working), isCode('COTERIE_E_LOCK_LOST'));
  });

  it('keeps a lock whose program has died, until it is purged', async () => {
    const [one, two] = [await connect(1), await connect(2)];
    await one.acquire('kept', { keep: true });
    await one.close();
    await untilNone(
      async () => ((await two.query('kept')).held[0]?.orphan ? undefined : 'is not there'),
      'the orphan',
      PATIENCE,
    );
    await assert.rejects(settles(two.acquire('kept', { keep: true })), isCode('COTERIE_E_LOCK_ORPHAN'));
    const waiting = two.acquire('kept');
    assert.equal(await two.purge('kept'), true);
    await (await settles(waiting)).release();
    assert.equal(await two.purge('kept'), false);
  });

  it('elects one leader, whom others follow', async () => {
    const [one, two, three] = [await connect(1), await connect(2), await connect(3)];
    const leaders = three.leader('scheduler');
    assert.equal((await settles(leaders.next())).value, undefined);
    const ending = new AbortController();
    const terms: number[] = [];
    const lead = (client: LocksClient, id: number) =>
      client.lead('scheduler', { signal: ending.signal }, async (signal) => {
        terms.push(id);
        await once(signal, 'abort');
      });
    const first = lead(one, 1);
    const { value } = await settles(leaders.next());
    assert.deepEqual([value?.nodeId, value?.pid, value?.mine], [1, process.pid, false]);
    const second = lead(two, 2);
    await untilNone(
      async () => ((await two.query('scheduler')).pending.length === 1 ? undefined : 'are not there'),
      'two candidates',
      PATIENCE,
    );
    await one.close();
    await settles(first);
    // The loop gives the latest leader, so it may skip the moment without one.
    for (;;) {
      const next = await settles(leaders.next());
      if (next.value?.nodeId === 2) break;
      assert.equal(next.value, undefined);
    }
    await untilNone(() => (terms.length === 2 ? undefined : terms.join()), 'the second term', PATIENCE);
    assert.deepEqual(terms, [1, 2]);
    const pending = leaders.next();
    ending.abort();
    await settles(second);
    assert.equal((await settles(pending)).value, undefined);
    const unfinished = leaders.next();
    await leaders.return();
    assert.equal((await settles(unfinished)).done, true);
  });

  it('ends everything that waits when it is closed', async () => {
    const [one, two] = [await connect(1), await connect(2)];
    const lock = await one.acquire('closed');
    const [waiting, leaders] = [two.acquire('closed'), two.leader('closed')];
    const leading = two.lead('closed', () => undefined);
    waiting.catch(() => undefined);
    assert.equal((await settles(leaders.next())).value?.nodeId, 1);
    const next = leaders.next();
    const wishes = lock.wanted();
    await settles(wishes.next());
    await settles(wishes.next());
    const more = wishes.next();
    await two.close();
    await assert.rejects(settles(waiting), isCode('COTERIE_E_CLIENT_CLOSED'));
    assert.equal((await settles(next)).done, true);
    await settles(leading);
    await one.close();
    assert.ok(isCode('COTERIE_E_LOCK_LOST')(lock.signal.reason));
    await settles(more);
    await assert.rejects(one.acquire('closed'), isCode('COTERIE_E_CLIENT_CLOSED'));
  });

  describe('coterie lock', () => {
    function coterie(node: number, ...args: string[]) {
      const command = join(ROOT, 'packages/cli/bin/coterie.js');
      const child = spawn(process.execPath, [command, 'lock', ...args], {
        env: { ...process.env, COTERIE_RUN_DIR: cluster.node(node).runDir },
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      const run = { child, out: '', code: undefined as number | null | undefined };
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (chunk: Buffer) => (run.out += chunk.toString()));
      child.once('close', (code) => (run.code = code));
      return run;
    }
    const ended = async (run: ReturnType<typeof coterie>) => {
      await untilNone(
        () => (run.code === undefined ? `it has said: ${run.out}` : undefined),
        'the end',
        PATIENCE,
      );
      return run.code;
    };

    it('runs a program under a lock, with its exit code', async () => {
      const one = coterie(1, 'job', '--', 'sh', '-c', 'echo fence $COTERIE_LOCK_FENCE; exit 7');
      assert.equal(await ended(one), 7);
      assert.match(one.out, /^fence [1-9]\d+$/m);
      const none = coterie(1, 'job', '--', '/does/not/exist');
      assert.equal(await ended(none), 127);
    });

    it('prints nothing of its own after a success', async () => {
      const run = coterie(1, 'job', '--', 'true');
      assert.deepEqual([await ended(run), run.out], [0, '']);
    });

    /** Lets a program that ignores SIGTERM hold a lock on node 1, and `strike`s when another one waits for it on node 2. */
    async function handOver(name: string, strike: (holder: ReturnType<typeof coterie>) => void) {
      const file = join(cluster.folder, name);
      const loop = `trap '' TERM; echo $$; while :; do echo first >>"$0"; sleep 0.01; done`;
      const holder = coterie(1, name, '--', 'sh', '-c', loop, file);
      await untilNone(() => (/^\d+\n/.test(holder.out) ? undefined : holder.out), 'the holder', PATIENCE);
      try {
        const next = coterie(2, name, '--', 'sh', '-c', 'echo second >>"$0"; sleep 0.5', file);
        const client = await connect(2);
        await untilNone(
          async () => ((await client.query(name)).pending.length === 1 ? undefined : 'does not wait'),
          'the next holder',
          PATIENCE,
        );
        strike(holder);
        assert.equal(await ended(next), 0, next.out);
        const written = readFileSync(file, 'utf8');
        assert.ok(written.endsWith('first\nsecond\n'), 'the first program has written after the second');
        await ended(holder);
        return holder;
      } finally {
        if (holder.code === undefined) process.kill(-Number.parseInt(holder.out), 'SIGKILL');
      }
    }

    for (const signal of ['SIGKILL', 'SIGQUIT'] as const)
      it(`ends the program before the next holder starts, after ${signal}`, async () => {
        await handOver(signal, ({ child }) => child.kill(signal));
      });

    it('ends the program before the next holder starts, if the daemon is frozen', async () => {
      try {
        const holder = await handOver('frozen', () => cluster.node(1).pause());
        assert.match(holder.out, /the daemon has not confirmed it/);
      } finally {
        cluster.node(1).resume();
        await cluster.agree(NODES, PATIENCE);
      }
    });

    it('ends the program before the next holder starts, if the daemon is killed', async () => {
      try {
        await handOver('killed', () => void cluster.node(1).die());
      } finally {
        await cluster.start(1);
        await cluster.agree(NODES, PATIENCE);
      }
    });

    it('ends the program before the next holder starts, if the daemon is stopped', async () => {
      let stopped: Promise<void> | undefined;
      try {
        const holder = await handOver('stopped', () => void (stopped = cluster.node(1).stop()));
        assert.match(holder.out, /its node is stopping/);
      } finally {
        await stopped;
        await cluster.start(1);
        await cluster.agree(NODES, PATIENCE);
      }
    });

    it('does not run it if another program has the lock', async () => {
      const client = await connect(2);
      const lock = await client.acquire('job', { mode: 'shared' });
      for (const flags of [['--if-available'], ['--wait', '1']]) {
        const refused = coterie(1, 'job', ...flags, '--', 'echo', 'ran');
        assert.equal(await ended(refused), 75, refused.out);
        assert.match(refused.out, /COTERIE_E_LOCK_TAKEN/);
      }
      assert.equal(await ended(coterie(1, 'job', '--shared', '--if-available', '--', 'true')), 0);
      await lock.release();
    });

    it('ends the program and its processes when the lock is lost', async () => {
      const client = await connect(2);
      const run = coterie(1, 'job', '--', 'sh', '-c', 'echo ready; sleep 600 & echo $!; wait');
      await untilNone(() => (/ready\n\d+/.test(run.out) ? undefined : run.out), 'the program', PATIENCE);
      const sleeper = Number(/ready\n(\d+)/.exec(run.out)![1]);
      const lock = await client.acquire('job', { steal: true });
      assert.equal(await ended(run), 143);
      assert.match(run.out, /stolen/);
      assert.throws(() => process.kill(sleeper, 0), { code: 'ESRCH' });
      await lock.release();
    });
  });

  it('gives up a lock before another node gets it, if its daemon is frozen', async () => {
    const [one, two] = [await connect(1), await connect(2)];
    const lock = await one.acquire('unconfirmed');
    cluster.node(1).pause();
    try {
      await using _next = await settles(two.acquire('unconfirmed'));
      assert.ok(isCode('COTERIE_E_LOCK_LOST')(lock.signal.reason));
    } finally {
      cluster.node(1).resume();
      await cluster.agree(NODES, PATIENCE);
    }
    await (await settles(one.acquire('unconfirmed'))).release();
  });

  it('keeps a lock while another node fails, and through a pause of its own', async () => {
    const one = await connect(1);
    await using lock = await one.acquire('confirmed');
    await cluster.node(3).die();
    await cluster.agree([1, 2], PATIENCE);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3 * cluster.token);
    await cluster.start(3);
    await cluster.agree(NODES, PATIENCE);
    assert.equal(lock.signal.aborted, false);
  });

  it('loses its locks with the daemon, asks again, and continues when the daemon is back', async () => {
    const [one, two] = [await connect(1), await connect(2)];
    const lock = await one.acquire('failover');
    const ending = new AbortController();
    const terms: number[] = [];
    const leading = one.lead('other', { signal: ending.signal }, async (signal) => {
      terms.push(1);
      await once(signal, 'abort');
    });
    await untilNone(() => (terms.length === 1 ? undefined : 'is not there'), 'a leader', PATIENCE);
    const leaders = one.leader('other');
    await leaders.next();
    const next = settles(leaders.next());
    next.catch(() => undefined);
    const waiting = two.acquire('failover');
    await cluster.node(1).kill();
    const other = await settles(waiting);
    assert.ok(isCode('COTERIE_E_LOCK_LOST')(lock.signal.reason));
    assert.ok(other.fence > lock.fence);
    await other.release();
    // The loop says that it does not know the leader, and then that the daemon is gone.
    await assert.rejects(async () => {
      await next;
      await settles(leaders.next());
    }, isCode('COTERIE_E_CLIENT_ABSENT'));
    await cluster.start(1);
    await cluster.agree(NODES, PATIENCE);
    await untilNone(() => (terms.length === 2 ? undefined : 'has not begun'), 'a second term', PATIENCE);
    await (await settles(one.acquire('failover'))).release();
    ending.abort();
    await settles(leading);
  });

  it('is told when its node is cut off from the majority', async () => {
    const three = await connect(3);
    const lock = await three.acquire('majority');
    await cluster.node(1).kill();
    await cluster.node(2).kill();
    await untilNone(() => (lock.signal.aborted ? undefined : 'is not told'), 'the loss', PATIENCE);
    assert.match((lock.signal.reason as Error).message, /lost quorum/);
    await assert.rejects(three.acquire('majority', { ifAvailable: true }), isAnswer(CsError.TRY_AGAIN));
    const waiting = three.acquire('majority');
    await cluster.start(1, 2);
    await cluster.agree(NODES, PATIENCE);
    const again = await settles(waiting);
    assert.ok(again.fence > lock.fence);
  });
});
