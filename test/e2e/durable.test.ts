import assert from 'node:assert/strict';
import { execFile, fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { describeWith, file, freeUdpPorts, program, root, ROOT, until } from '@coterie/test-support';
import type { Commands, ReplicaOptions } from './durable-replica.js';
import { LoopDisk } from './loop-disk.js';

const NODES = [1, 2, 3];
const PATIENCE = 60_000;
const HOUR = 3_600_000;
/** A busy machine pauses a process for longer than the default token timeout of a member. */
const STEADY = { settings: { totem: { token: 2000 } } };

class Replica {
  output = '';
  readonly ended: Promise<unknown>;
  private readonly child: ChildProcess;
  private readonly calls = new Map<number, (answer: { value?: unknown; error?: string }) => void>();
  private last = 0;

  constructor(options: ReplicaOptions) {
    this.child = fork(new URL('durable-replica.js', import.meta.url), [JSON.stringify(options)], {
      silent: true,
    });
    for (const stream of [this.child.stdout!, this.child.stderr!])
      stream.on('data', (bytes: Buffer) => (this.output += bytes.toString()));
    this.child.on('message', (answer: { id: number; error?: string }) => this.calls.get(answer.id)!(answer));
    this.ended = once(this.child, 'close').then(() =>
      this.calls.forEach((settle) => settle({ error: 'ended' })),
    );
  }

  says(text: string): Promise<void> {
    return until(
      () => this.output.includes(text),
      () => `"${text}" in\n${this.output}`,
      PATIENCE,
    );
  }

  call<K extends keyof Commands>(name: K, ...args: Parameters<Commands[K]>): ReturnType<Commands[K]> {
    return new Promise<unknown>((resolve, reject) => {
      this.calls.set(++this.last, ({ value, error }) =>
        error === undefined ? resolve(value) : reject(new Error(error)),
      );
      this.child.send([this.last, name, ...args], (error) => error && reject(error));
    }) as ReturnType<Commands[K]>;
  }

  kill(): void {
    this.child.kill('SIGKILL');
  }
}

describe('durable state in real processes', function () {
  this.timeout(180_000);
  let folder: string;
  let ports: readonly number[];
  let disks: LoopDisk[] = [];
  const replicas = new Map<number, Replica>();
  const at = (node: number) => replicas.get(node)!;
  const stateOf = (node: number) => join(folder, `${node}`, 'state');
  const alone = () => ({ ports: ports.slice(0, 1) });

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-durable-'));
    ports = await freeUdpPorts(NODES.length);
  });

  afterEach(async () => {
    for (const disk of disks) disk.thaw();
    await killAll();
    for (const disk of disks.splice(0)) disk.remove();
    rmSync(folder, { recursive: true });
  });

  function start(node: number, options: Partial<ReplicaOptions> = {}): Replica {
    const places = { folder: stateOf(node), runDir: join(folder, `run${node}`) };
    replicas.set(node, new Replica({ node, ports, durable: true, ...places, ...options }));
    return at(node);
  }

  async function boot(
    nodes = NODES,
    options: (node: number) => Partial<ReplicaOptions> = () => ({}),
  ): Promise<void> {
    await Promise.all(nodes.map((node) => start(node, options(node)).says('serves')));
  }

  async function killAll(): Promise<void> {
    for (const replica of replicas.values()) replica.kill();
    await Promise.all([...replicas.values()].map(({ ended }) => ended));
    replicas.clear();
  }

  function coterie(...args: string[]): Promise<{ stdout: string }> {
    return promisify(execFile)(process.execPath, [join(ROOT, 'packages/cli/bin/coterie.js'), ...args]);
  }

  it("passes none of its files on to a child of the member's program", async () => {
    await boot([1], alone);
    await at(1).call('set', 'k');
    const files = await at(1).call('filesOfChild');
    assert.match(files, / 1 -> /);
    assert.ok(!files.includes(folder), files);
  });

  describeWith(
    [root, file('/dev/loop-control'), program('mkfs.ext4'), program('fsfreeze')],
    'on ext4',
    () => {
      beforeEach(() => (disks = NODES.map((node) => new LoopDisk(join(folder, `${node}`)))));

      it('loses no acknowledged write when all disks lose power under load, whichever majority comes back', async () => {
        const acknowledged: string[] = [];
        let last = 0;
        await boot();
        for (const nodes of [[3, 2], [1, 3], NODES]) {
          const write = async (replica: Replica) => {
            for (let key; ; acknowledged.push(key)) await replica.call('set', (key = `k${++last}`));
          };
          const writers = Promise.allSettled(
            [...replicas.values()].flatMap((replica) => [1, 2, 3, 4].map(() => write(replica))),
          );
          const enough = acknowledged.length + 300;
          await until(() => acknowledged.length > enough, 'writes', PATIENCE);
          await killAll();
          await writers;
          for (const disk of disks) disk.losePower();
          await boot(nodes);
          const found = new Set(await at(nodes[0]!).call('keys'));
          assert.deepEqual(
            acknowledged.filter((key) => !found.has(key)),
            [],
            `lost on nodes ${nodes.join()}`,
          );
        }
      });

      it('keeps its ring and its tables in memory going while disks hang or are full', async () => {
        await boot(NODES, () => STEADY);
        await at(1).call('set', 'a');
        await at(1).call('inMemory');
        const rings = () => at(1).output.match(/ring .*: members/g)!.length;
        const before = rings();
        disks[0]!.freeze();
        await at(1).call('set', 'b');
        disks[1]!.freeze();
        const waiting = at(3).call('set', 'c');
        // Longer than the token timeout.
        assert.equal(await Promise.race([waiting, sleep(5000, 'waits')]), 'waits');
        await at(1).call('inMemory');
        for (const disk of disks) disk.thaw();
        await waiting;

        const ballast = disks.slice(0, 2).map((disk) => join(disk.folder, 'ballast'));
        for (const path of ballast)
          assert.throws(() => writeFileSync(path, Buffer.alloc(40_000_000)), /ENOSPC/);
        await assert.rejects(at(3).call('set', 'uncertain', 8_000_000), /TIMEOUT/);
        await assert.rejects(at(3).call('set', 'refused'), /NO_SPACE/);
        await at(1).says('cannot store its durable state');
        await at(1).call('inMemory');
        for (const path of ballast) rmSync(path);
        await until(() =>
          at(3)
            .call('set', 'd')
            .then(
              () => true,
              () => false,
            ),
        );
        assert.equal(rings(), before);
        await killAll();
        await boot();
        assert.deepEqual((await at(1).call('keys')).sort(), ['a', 'b', 'c', 'd', 'uncertain']);
      });
    },
  );

  it('is reloaded by a node with damaged files, which says so', async () => {
    await boot();
    await at(1).call('set', 'a', 10_000);
    const store = join(stateOf(1), 'checkpoints_1.store');
    // The write needed only two disks. If the third has no files yet, a majority lacks them, and the cluster waits.
    for (const node of NODES)
      for (const name of [`checkpoints_${node}.standing`, `checkpoints_${node}.commit`])
        await until(() => readdirSync(stateOf(node)).includes(name), name, PATIENCE);
    await killAll();
    for (const name of readdirSync(store)) truncateSync(join(store, name), 10);
    await boot();
    assert.match(at(1).output, /^error .*its durable state is damaged/m);
    assert.deepEqual(await at(1).call('keys'), ['a']);
    await at(1).says('the damaged files are now in');
  });

  it('goes from "coterie backup" through "coterie restore" to new machines', async () => {
    await boot();
    await at(1).call('set', 'long', 1_000_000);
    const version = await at(1).call('set', 'a');
    const backup = join(folder, 'backup');
    const take = () => coterie('backup', backup, '--run-dir', join(folder, 'run2'));
    assert.match((await take()).stdout, /^Wrote a backup of \d{7} bytes/);
    await assert.rejects(take(), /exists already/);
    await at(1).call('set', 'later');
    await killAll();
    await assert.rejects(coterie('restore', backup, stateOf(1)), /is not empty/);
    for (const node of NODES) rmSync(stateOf(node), { recursive: true });
    await Promise.all(NODES.map((node) => coterie('restore', backup, stateOf(node))));
    await boot();
    assert.deepEqual((await at(3).call('keys')).sort(), ['a', 'long']);
    assert.ok((await at(3).call('set', 'b')) > version);
  });

  it('is refused on a member without a folder', async () => {
    const replica = start(1, { ...alone(), folder: undefined });
    await replica.says('CS_ERR_NOT_SUPPORTED');
  });

  it('has fencing tokens and versions that grow past wrong clocks and new folders', async () => {
    const memory = { durable: false, folder: undefined };
    const lives: Record<string, () => Promise<void>> = {
      'one clock is 3 h ahead': async () => {
        await boot(NODES, (node) => ({ ...STEADY, ...memory, ...(node === 2 && { clockError: 3 * HOUR }) }));
        await at(1).says('the clock of node 2 is ');
        // The nodes do not read their clocks at the same moment.
        assert.match(at(1).output, /the clock of node 2 is 10(79|80)\d s ahead/);
      },
      'the clock is right': () => boot([1], () => ({ ...alone(), ...memory })),
      'a folder was added': async () => {
        await boot([1], () => ({ ...alone(), durable: false }));
        // A node serves before it has saved these.
        for (const name of ['locks_1.clock', 'checkpoints_1.clock'])
          await until(() => readdirSync(stateOf(1)).includes(name), name, PATIENCE);
      },
      'the clock is 1 h behind': () => boot([1], () => ({ ...alone(), durable: false, clockError: -HOUR })),
    };
    let [token, version] = [0n, 0];
    for (const [what, begin] of Object.entries(lives)) {
      await begin();
      const next = [BigInt(await at(1).call('token')), Number(await at(1).call('set', 'a'))] as const;
      assert.ok(
        next[0] > token && next[1] > version,
        `${next.join()} after ${token},${version} when ${what}`,
      );
      [token, version] = next;
      await killAll();
    }
  });
});
