import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { CpgClient, type Change, type ConfigurationEvent } from '@coterie/engine-cpg/client';
import { cSource, describeWith, program, root, rotate, untilNone } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { halfHello } from './stream-say.js';

const PATIENCE = 20_000;
const { EAGAIN, EACCES, EMSGSIZE, ENOMEM } = constants.errno;
/** Number of connections, one after the other, to each front-end. `COTERIE_CYCLES=10000` makes more. */
const CYCLES = Number(process.env.COTERIE_CYCLES ?? 200);
/** Milliseconds for all these connections. */
const CYCLE_PATIENCE = 60_000 + 100 * CYCLES;
/** Number of connections before the first measurement, so that memory for permanent use is already allocated. */
const FIRST_CYCLES = 100;
/**
 * MiB by which a daemon's heap may grow after a garbage collection, because it compiles code meanwhile. With 10,000 connections,
 * each may leave 400 bytes.
 */
const HEAP_MARGIN = 4;
/** MiB by which the memory of the process may grow, which includes garbage in the heap. */
const MEMORY_MARGIN = 64;
/** Milliseconds after which the daemon ends a handshake that does not continue. */
const HANDSHAKE = 5000;
/** The answer to an unknown request. */
const INVALID_PARAM = 'answer 7';
const needs = [root, ...['gcc', 'ip', 'nsenter', 'setpriv'].map(program)];

/** Two nodes of a ring. libqb serves the programs of the first over shared memory, and those of the second over sockets. */
describeWith(needs, 'coteried and untrusted programs', function () {
  this.timeout(90_000);
  const folder = mkdtempSync(join(tmpdir(), 'coterie-qb-limits-'));
  const client = join(folder, 'qb-limits');
  const nodes = [1, 2] as const;
  let cluster: Cluster;
  /** The outcomes for programs that tried to connect all the time while the daemons started. */
  let early: string[];

  before(async () => {
    const source = cSource('qb-limits');
    execFileSync('gcc', ['-O1', '-Wall', '-o', client, source, '-lcpg', '-lcmap', '-lqb']);
    const hosts = await Hosts.create(nodes);
    cluster = Cluster.create(
      { transport: 'udpu', token: 1000, nodes: ['coteried', 'coteried'], library: 'libcpg' },
      hosts,
    );
    const own = join(cluster.folder, '2');
    const file = join(own, 'corosync.conf');
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^system \{$/m, '$&\n  qb_ipc_type: socket'));
    mkdirSync(join(own, 'uidgid.d'));
    writeFileSync(join(own, 'uidgid.d', 'www'), 'uidgid {\n  uid: www-data\n}\n');
    process.env.NODE_OPTIONS = `--import ${import.meta.resolve('@coterie/test-support/cluster/heap-on-signal')}`;
    process.env.COTERIE_HEAPS = folder;
    await cluster.start(...nodes);
    delete process.env.NODE_OPTIONS;
    early = await Promise.all(nodes.map((node) => run(node, 'cpg', 'await', '0')));
    await cluster.agree(nodes, PATIENCE);
  });

  after(async () => {
    await cluster.dispose(false);
    rmSync(folder, { recursive: true, force: true });
  });

  /** Runs a program with a daemon, and returns its output. */
  const output = (node: number, ...command: string[]): Promise<string> =>
    new Promise((resolve, reject) => {
      const [file, ...args] = cluster.node(node).beside(...command);
      execFile(file, args, { timeout: CYCLE_PATIENCE }, (error, stdout, stderr) =>
        error ? reject(new Error(`${error.message}${stderr}`)) : resolve(stdout.trim()),
      );
    });
  const run = (node: number, ...args: string[]) => output(node, client, ...args);
  const runAs = (user: string, node: number, ...args: string[]) =>
    output(node, 'setpriv', '--reuid', user, '--regid', 'nogroup', '--clear-groups', client, ...args);
  const sharedMemory = (node: number) => readdirSync(join(cluster.folder, `${node}`, 'shm')).sort();
  const descriptors = (node: number) => readdirSync(`/proc/${cluster.node(node).pid}/fd`).length;

  /** Returns a function that checks whether later clients have left anything behind. */
  function holdings(node: number): () => Promise<void> {
    const files = sharedMemory(node);
    const open = descriptors(node);
    return () =>
      untilNone(
        () => {
          const left = sharedMemory(node).filter((name) => !files.includes(name));
          if (left.length > 0) return `there is ${left.join()}`;
          return descriptors(node) <= open ? undefined : `${descriptors(node)} descriptors, not ${open}`;
        },
        'what clients had to be freed',
        PATIENCE,
      );
  }

  it('asks them to try again until it is synchronised', () => {
    for (const outcomes of early) assert.match(outcomes, new RegExp(`(^| )${EAGAIN}x\\d+ 0x1$`));
  });

  // These tests come before those that fill the memory of the daemons.
  for (const node of nodes) {
    const type = node === 1 ? 'shared memory' : 'sockets';

    it(`releases everything of ${CYCLES} ended connections, by ${type}`, async () => {
      await keepsNothing(node, async (count) =>
        assert.equal(await run(node, 'cpg', 'live', `${count}`), `${count}`),
      );
    }).timeout(CYCLE_PATIENCE);
  }

  it(`releases everything of ${CYCLES} ended connections, by the stream socket`, async () => {
    const { runDir } = cluster.node(1);
    await keepsNothing(1, async (count) => {
      for (let n = 0; n < count; n += 2) {
        await using member = await CpgClient.connect({ runDir });
        await (await member.join('lives')).send(Buffer.from('hello'));
        await using reader = await ConfdbClient.connect({ runDir });
        await reader.track('lives.', { prefix: true });
        for await (const _ of reader.iterate('totem.')) break;
      }
    });
  }).timeout(CYCLE_PATIENCE);

  it('ends incomplete handshakes after 5 s, by the stream socket (P2)', async () => {
    const nothingLeft = holdings(1);
    const { runDir } = cluster.node(1);
    const times = await Promise.all([0, 1, 15, 23].map((bytes) => halfHello(runDir, bytes)));
    for (const time of times) assert.ok(inTime(time), times.join());
    await nothingLeft();
  });

  for (const node of nodes) {
    const type = node === 1 ? 'shared memory' : 'sockets';

    it(`refuses users without a rule, even with many attempts, by ${type} (P1)`, async () => {
      const nothingLeft = holdings(node);
      assert.equal(await runAs('nobody', node, 'cpg', 'knock', '1000'), `${EACCES}x1000`);
      await nothingLeft();
      const lines = cluster
        .node(node)
        .log()
        .match(/user 65534 was refused/g);
      assert.equal(lines?.length, 1);
    });

    it(`ends incomplete handshakes after 5 s, by ${type} (P2)`, async () => {
      const nothingLeft = holdings(node);
      const times = await Promise.all(
        ['0', '1', '15', '23'].map(async (bytes, seconds) => {
          // They begin one second apart, and each has five seconds.
          await delay(1000 * seconds);
          return runAs('nobody', node, 'cpg', 'half', bytes);
        }),
      );
      for (const time of times) assert.ok(inTime(Number(time)), times.join());
      await nothingLeft();
      assert.equal(
        cluster
          .node(node)
          .log()
          .match(/warning .*client disconnected: no handshake/g)?.length,
        1,
      );
    });

    it(`accepts programs while others do not complete their handshakes, by ${type} (P2)`, async () => {
      const nothingLeft = holdings(node);
      // libqb itself reports EAGAIN while connections wait to be accepted.
      assert.match(await run(node, 'cpg', 'hoard', '300'), new RegExp(`^(${EAGAIN}x\\d+ )?0x1$`));
      await nothingLeft();
      assert.match(cluster.node(node).log(), /warning .*client disconnected: too many handshakes/);
    });

    it(`decides by itself how long messages can be, by ${type} (P3)`, async () => {
      const nothingLeft = holdings(node);
      for (const small of ['0', '1', '1048576']) {
        assert.equal(await run(node, 'cpg', 'size', small), '0 1048576');
      }
      for (const large of ['67108864', '2147483647', '2147483648', '4294967295']) {
        const told = await run(node, 'cpg', 'size', large);
        assert.ok([`${EMSGSIZE}`, `${ENOMEM}`].includes(told), `${large}: ${told}`);
      }
      await nothingLeft();
    });

    it(`refuses unknown requests, and keeps the connection, by ${type} (P4)`, async () => {
      for (const name of ['cpg', 'cmap', 'votequorum']) {
        for (const id of ['-1', '-2', '255', '65535', '-2147483648']) {
          assert.equal(
            await run(node, name, 'id', id),
            `${INVALID_PARAM}\n${INVALID_PARAM}`,
            `${name} ${id}`,
          );
        }
        // With this request, libqb itself announces the end of the connection.
        assert.equal(await run(node, name, 'id', '-3'), 'gone\ngone');
      }
    });

    it(`releases programs that stop and die at any step, and reports each departure once, by ${type} (P10)`, async () => {
      const { runDir } = cluster.node(node);
      await using observer = await CpgClient.connect({ runDir });
      const left: Change[] = [];
      await observer.join('steps', { onConfiguration: (event) => void left.push(...event.left) });
      const nothingLeft = holdings(node);
      const steps = ['0', '1', '2', '3', '4', '5', '8', '6', '7'].map((step) => {
        const [file, ...args] = cluster.node(node).beside(client, 'cpg', 'step', step);
        return spawn(file, args, { stdio: ['ignore', 'pipe', 'inherit'] });
      });
      await Promise.all(steps.map(({ stdout }) => once(stdout, 'data')));
      for (const child of steps) child.kill('SIGSTOP');
      await cluster.exchange(500, 20);
      const ended = steps.map((child) => once(child, 'exit'));
      for (const child of steps) child.kill('SIGKILL');
      await Promise.all(ended);
      await nothingLeft();
      await cluster.exchange(500, 20);
      const members = steps.slice(-2).map(({ pid }) => `${node}:${pid} process-down`);
      await untilNone(
        () => (left.length >= 2 ? undefined : `${left.length} left`),
        'their departure',
        PATIENCE,
      );
      assert.deepEqual(
        left.map(({ nodeId, pid, reason }) => `${nodeId}:${pid} ${reason}`).sort(),
        members.sort(),
      );
    });

    /** Each run has all sizes, on alternate nodes. */
    const here = (...sizes: string[]) => sizes.filter((_, i) => rotate(i, nodes).includes(node));

    for (const bytes of here('1000', '300000', '3000000')) {
      it(`accepts the messages of a member that reads nothing, ${bytes} bytes at a time, by ${type}`, async () => {
        const nothingLeft = holdings(node);
        assert.equal(await run(node, 'cpg', 'deaf', bytes), '1 1 1 1');
        await nothingLeft();
      });
    }

    it(`serves a program that reads after each message, by ${type}`, async () => {
      assert.match(await run(node, 'cpg', 'turns', '1000000'), /^\d+$/);
    });

    // libcpg does not report the end of the connection for messages in several parts.
    for (const bytes of here('1000', '300000')) {
      it(`disconnects a program that never reads, ${bytes} bytes at a time, by ${type}`, async () => {
        const nothingLeft = holdings(node);
        const before = resident(cluster.node(node).pid);
        assert.equal(await run(node, 'cpg', 'lost', bytes), '2');
        await nothingLeft();
        const grown = () => resident(cluster.node(node).pid) - before;
        await untilNone(
          () => (grown() < MEMORY_MARGIN ? undefined : `${grown()} MiB`),
          'the memory',
          PATIENCE,
        );
      });
    }

    it(`disconnects a member that never reads, by ${type} (P9)`, async () => {
      const { runDir } = cluster.node(node);
      const [file, ...args] = cluster.node(node).beside(client, 'cpg', 'step', '6');
      const nothingLeft = holdings(node);
      const deaf = spawn(file, args, { stdio: ['ignore', 'pipe', 'inherit'] });
      try {
        await once(deaf.stdout, 'data');
        await using sender = await CpgClient.connect({ runDir });
        let members = 0;
        const onConfiguration = (event: ConfigurationEvent) => void (members = event.members.length);
        const group = await sender.join('steps', { onConfiguration });
        await untilNone(() => (members === 2 ? undefined : `${members}`), 'two members', PATIENCE);
        // These are more bytes than the daemon queues, and than the ring or socket of the client holds.
        const bulk = Buffer.alloc(1_000_000);
        for (let n = 0; n < 100 && members === 2; n++) await group.send(bulk);
        await untilNone(() => (members === 1 ? undefined : `${members}`), 'the end of the deaf', PATIENCE);
        const warning = new RegExp(
          `warning .*client disconnected: it does not read: 6\\d MiB .*cpg.*${deaf.pid}`,
        );
        await untilNone(
          () => (warning.test(cluster.node(node).log()) ? undefined : 'none'),
          'the warning',
          PATIENCE,
        );
        await cluster.exchange(500, 20);
      } finally {
        deaf.kill('SIGKILL');
      }
      await nothingLeft();
    });
  }

  async function keepsNothing(node: number, live: (connections: number) => Promise<void>): Promise<void> {
    const { pid } = cluster.node(node);
    const nothingLeft = holdings(node);
    await live(FIRST_CYCLES);
    const before = { heap: await heapOf(pid), memory: resident(pid) };
    await live(CYCLES);
    await nothingLeft();
    const after = { heap: await heapOf(pid), memory: resident(pid) };
    const told = `MiB before ${JSON.stringify(before)}, after ${CYCLES} connections ${JSON.stringify(after)}`;
    assert.ok(after.heap - before.heap < HEAP_MARGIN && after.memory - before.memory < MEMORY_MARGIN, told);
    if (process.env.COTERIE_CYCLES !== undefined) console.log(`      ${told}`);
  }

  /** MiB of a daemon's heap after a garbage collection. */
  async function heapOf(pid: number): Promise<number> {
    const file = join(folder, `${pid}`);
    rmSync(file, { force: true });
    process.kill(pid, 'SIGURG');
    await untilNone(() => (existsSync(file) ? undefined : 'not written'), 'the size of the heap', PATIENCE);
    return Number((Number(readFileSync(file, 'utf8')) / 2 ** 20).toFixed(2));
  }

  it('allows 64 connections for a user, and answers the next one with CS_ERR_NO_MEMORY', async () => {
    assert.equal(await runAs('www-data', 2, 'cpg', 'crowd', '100'), '64 8');
    assert.equal(await run(2, 'cpg', 'crowd', '100'), '100 1');
  });

  it('accepts users that a file of uidgid.d names', async () => {
    assert.equal(await runAs('www-data', 2, 'cpg', 'knock', '1'), '0x1');
    assert.equal(await runAs('www-data', 1, 'cpg', 'knock', '1'), `${EACCES}x1`);
  });

  for (const size of [1_000_000, 3_000_000]) {
    it(`carries messages of ${size / 1e6} MB over shared memory and sockets alike`, async () => {
      await cluster.exchange(size, 10);
      cluster.mustBeRight();
    });
  }
});

/** Whether a handshake ended after its timeout, but with no long delay. */
function inTime(time: number): boolean {
  return time >= HANDSHAKE - 100 && time < 2 * HANDSHAKE;
}

/** MiB of resident memory of a process. */
function resident(pid: number): number {
  const kilobytes = /^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Math.round(Number(kilobytes) / 1024);
}
