import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { open, readFile, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { answerReader } from '../dist/archive/answer.js';
import { contentsOf, timeInName } from '../dist/archive/files.js';
import { timeOf } from '../dist/archive/positions.js';
import { ArchivingNode, FakeRing, HOUR, movableClocks, now, type NodeOptions } from './archiving-node.js';
import { temporaryFolders } from './folder.js';

const MIB = 1024 * 1024;

describe('The archive', () => {
  const nodes: ArchivingNode[] = [];
  afterEach(() => Promise.all(nodes.splice(0).map((node) => node.stop())));
  const newFolder = temporaryFolders();
  const advance = movableClocks();
  let ring: FakeRing;
  beforeEach(() => void (ring = new FakeRing()));

  function start(id = 1, folder = newFolder(), options: NodeOptions = {}, on = ring): ArchivingNode {
    return nodes[nodes.push(new ArchivingNode(on, id, folder, options)) - 1]!;
  }

  /** Returns a node whose archive has a backup, and then the commit `secret`. */
  async function used(id = 1, folder = newFolder(), options: NodeOptions = {}): Promise<ArchivingNode> {
    const node = start(id, folder, options);
    ring.write('first');
    await node.settle();
    ring.write('secret');
    await node.settle();
    return node;
  }

  async function pass(hours: number, ...running: ArchivingNode[]): Promise<void> {
    for (let left = hours; left > 0; left -= 6) {
      advance(Math.min(left, 6) * HOUR);
      for (const node of running) await node.settle();
    }
  }

  const backups = (node: ArchivingNode): string[] => node.files.filter((file) => file.endsWith('.backup'));
  const ownFolder = (node: ArchivingNode): string => node.archive.engines.get('shop')!.folder.path;
  const since = (node: ArchivingNode): unknown => node.keys.get('runtime.archive.since.shop')?.value;
  const gapEnd = (node: ArchivingNode): unknown => node.keys.get('runtime.archive.gap_end.shop')?.value;

  /** Adds a file that takes no space on the disk. */
  function plant(folder: string, name: string, bytes: number): string {
    const file = join(folder, name);
    mkdirSync(folder, { recursive: true });
    writeFileSync(file, '');
    truncateSync(file, bytes);
    return file;
  }

  it('writes a backup and the commits to private files, and tells a reader where they are', async () => {
    const folder = newFolder();
    const node = await used(1, folder);
    ring.write('é😀\nlast');
    assert.deepEqual(await answerReader(node.archive, 'shop'), {
      folder: join(folder, 'archive'),
      engines: { shop: { history: '1000-1', position: ring.position } },
      excluded: ['web'],
      empty: [],
    });
    assert.deepEqual(await node.texts(), ['first', 'secret', 'é😀\nlast']);
    assert.equal(backups(node).length, 1);
    assert.equal(typeof since(node), 'bigint');
    for (const file of node.files) assert.equal(statSync(file).mode & 0o777, 0o600);
    for (let path = ownFolder(node); path !== folder; path = dirname(path))
      assert.equal(statSync(path).mode & 0o777, 0o700);
  });

  for (const [what, options] of [
    ['the engine web', { engine: 'web' }],
    ['an excluded engine', { exclude: 'web, shop' }],
    ['an engine in memory', { durable: false }],
    ['a node with keep_hours 0', { keep_hours: 0 }],
  ] as const)
    it(`has no files for ${what}`, async () => {
      const node = await used(1, newFolder(), options);
      assert.ok(!existsSync(node.archive.folder!));
      assert.deepEqual([...node.keys], []);
    });

  it('has only backups of an engine without tables', async () => {
    const node = await used(1, newFolder(), { hasTables: false });
    await pass(25, node);
    assert.equal(node.files.length, 2);
    assert.deepEqual(node.files, backups(node));
  });

  for (const isKept of [true, false])
    it(`names a backup only when its state is safe, which ${isKept ? 'happens' : 'never happens'}`, async () => {
      const node = start();
      ring.write('first');
      const time = timeOf(ring.position) + 1;
      node.unsafePosition = `2.${time}`;
      node.archive.tick();
      while (!node.files.some((file) => file.endsWith('.partial'))) await sleep(5);
      await sleep(50);
      assert.deepEqual(backups(node), []);
      node.unsafePosition = undefined;
      if (isKept) ring.write('second', time);
      else node.receive({ follows: (ring.position = `5.${time}`), position: ring.position, time, text: '' });
      await node.settle();
      assert.deepEqual(
        backups(node).map((file) => file.split('-').at(-1)),
        [`${ring.position}.backup`],
      );
    });

  it('keeps a commit that shifts the time backwards in a chunk of its own', async () => {
    const node = await used();
    const time = now();
    ring.write('before', time);
    ring.write('shift', time - HOUR);
    ring.write('after', time - HOUR + 1);
    await node.archive.engines.get('shop')!.flush();
    const { chunks } = await contentsOf(ownFolder(node));
    assert.ok(
      chunks.some(({ follows, position }) => follows === `3.${time}` && position === `4.${time - HOUR}`),
    );
  });

  it('starts again when its files are deleted', async () => {
    const node = await used();
    rmSync(node.archive.folder!, { recursive: true });
    ring.write('later');
    await node.settle();
    await node.settle();
    assert.deepEqual(await node.texts(), ['later']);
    assert.equal(backups(node).length, 1);
  });

  it('adds no file for each attempt while its volume is full, and then catches up', async () => {
    const node = await used();
    const before = node.files;
    await using handle = await open(import.meta.filename);
    const full = mock.method(Object.getPrototypeOf(handle) as FileHandle, 'appendFile', () =>
      Promise.reject(Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })),
    );
    try {
      ring.write('later');
      for (let second = 0; second < 5; second++)
        await assert.rejects(node.archive.engines.get('shop')!.flush(), { code: 'ENOSPC' });
      assert.deepEqual(node.files, before);
    } finally {
      full.mock.restore();
    }
    await node.settle();
    assert.deepEqual(await node.texts(), ['first', 'later', 'secret']);
  });

  describe('of a node that was away', () => {
    async function missing(
      ...texts: string[]
    ): Promise<{ folder: string; peers: ArchivingNode[]; reach: unknown }> {
      const [folder, peers] = [newFolder(), [start(2), start(3)]];
      const node = await used(1, folder);
      await node.stop();
      for (const text of texts) {
        ring.write(text);
        for (const peer of peers) await peer.settle();
      }
      return { folder, peers, reach: since(node) };
    }

    it('copies small and large commits from another node, and then asks no more', async () => {
      const large = randomBytes(200_000).toString('hex');
      const { folder, reach } = await missing('m1', 'm2', large, 'm3');
      const node = start(1, folder);
      await node.settle();
      assert.deepEqual(await node.texts(), [large, 'first', 'm1', 'm2', 'm3', 'secret'].sort());
      assert.deepEqual([since(node), backups(node).length], [reach, 1]);
      const { messages } = ring;
      advance(HOUR);
      node.archive.tick();
      await sleep(20);
      assert.equal(ring.messages, messages);
    });

    it("uses a third node's chunk if one is damaged", async () => {
      const { folder, peers } = await missing('missed');
      for (const { file, offset, bytes } of (await contentsOf(ownFolder(peers[0]!))).chunks) {
        const contents = readFileSync(file);
        contents[offset + bytes - 2]! ^= 1;
        writeFileSync(file, contents);
      }
      const node = start(1, folder);
      await node.settle();
      assert.ok((await node.texts()).includes('missed'));
    });

    it('makes a new backup while no node has the commits, and copies them when one returns', async () => {
      const { folder, peers, reach } = await missing('missed');
      for (const peer of peers) await peer.stop();
      advance(1000);
      const node = start(1, folder);
      await node.settle();
      assert.equal(backups(node).length, 2);
      assert.equal(since(node), reach);
      assert.equal(gapEnd(node), BigInt(Math.max(...backups(node).map(timeInName))));
      start(2, dirname(peers[0]!.archive.folder!));
      await node.settle();
      assert.ok((await node.texts()).includes('missed'));
      assert.deepEqual([since(node), gapEnd(node)], [reach, undefined]);
    });

    it('still reaches as far back after all nodes were killed with a commit in their memory', async () => {
      const folder = newFolder();
      const killed = await used(1, folder);
      const reach = since(killed);
      assert.equal(gapEnd(killed), undefined);
      await killed.stop();
      ring.write('only in the store');
      advance(1000);
      const node = start(1, folder);
      await node.settle();
      assert.equal(since(node), reach);
      assert.ok(Number(gapEnd(node)) >= Number(reach) + 1000);
    });
  });

  describe('lets deleted data expire', () => {
    it('from an idle engine within 48 hours, but always reaches back 24 hours', async () => {
      const node = await used();
      for (let hours = 6; hours <= 48; hours += 6) {
        assert.ok((await node.texts()).includes('secret'));
        await pass(6, node);
        if (hours >= 24) assert.ok(Number(since(node)) <= now() - 24 * HOUR);
      }
      assert.deepEqual(await node.texts(), []);
      assert.equal(backups(node).length, 2);
    });

    for (const [what, options] of [
      ['a removed engine', { engine: null }],
      ['an engine that is now excluded', { exclude: 'shop' }],
    ] as const)
      it(`from ${what}`, async () => {
        const folder = newFolder();
        await (await used(1, folder)).stop();
        const node = start(1, folder, options);
        await pass(47, node);
        assert.ok((await node.texts()).includes('secret'));
        await pass(1, node);
        assert.ok(!existsSync(join(node.archive.folder!, 'shop')));
        assert.equal(node.problem('history'), undefined);
      });

    it('when it is turned off', async () => {
      const folder = newFolder();
      await (await used(1, folder)).stop();
      const node = start(1, folder, { keep_hours: 0 });
      await node.settle();
      assert.deepEqual(node.files, []);
    });

    it('from a removed node, but not from a listed node that is down', async () => {
      const archive = newFolder();
      const others = [start(2, newFolder(), { archive }), start(3, newFolder(), { archive })];
      const node = await used(1, newFolder(), { archive });
      for (const other of others) await other.settle().then(() => other.stop());
      ring.listed = [1, 2];
      await pass(47, node);
      assert.ok(existsSync(ownFolder(others[1]!)));
      await pass(1, node);
      assert.deepEqual(
        others.map((other) => existsSync(ownFolder(other)) && other.files.length > 0),
        [true, false],
      );
    });

    it('after a long stop only when it has a new backup', async () => {
      const folder = newFolder();
      await (await used(1, folder)).stop();
      advance(100 * HOUR);
      const { position } = ring;
      ring.position = '0.0';
      const node = start(1, folder);
      [node.quorate, ring.position] = [false, position];
      await node.settle();
      assert.ok((await node.texts()).includes('secret'));
      node.quorate = true;
      ring.write('new');
      await node.settle();
      assert.deepEqual(await node.texts(), ['new']);
    });
  });

  describe('of a lost cluster', () => {
    for (const [what, options, isWritten] of [
      ['has new data', {}, true],
      ['is still empty', {}, false],
      ['lacks the engine', { engine: null }, false],
    ] as const)
      it(`never expires, and is reported, if the new cluster ${what}`, async () => {
        const archive = newFolder();
        const lost = await used(1, newFolder(), { archive });
        await lost.stop();
        const { files } = lost;
        const empty = new FakeRing('2000-7');
        const node = start(1, newFolder(), { archive, ...options }, empty);
        if (isWritten) empty.write('new');
        await pass(60, node);
        assert.ok(files.every((file) => existsSync(file)));
        assert.deepEqual(await node.texts(), ['first', 'secret']);
        assert.match(node.problem('history')!, /another history, which never expires: .*shop\/1000-1\./);
        rmSync(join(archive, 'shop/1000-1'), { recursive: true });
        await node.settle();
        assert.equal(node.problem('history'), undefined);
      });

    /** Ticks as often as the node would in three seconds, but without waiting for its backups. */
    async function soonReported(node: ArchivingNode): Promise<string | undefined> {
      for (let second = 0; second < 3; second++) {
        advance(1000);
        node.archive.tick();
        if (node.unsafePosition === undefined) await node.rest();
      }
      return node.problem('history');
    }

    for (const [what, isWritten, unsafePosition] of [
      ['is empty', false, undefined],
      ['has new data', true, undefined],
      ['has a backup that waits for a write to become safe', true, '2.1'],
    ] as const)
      it(`is reported as soon as the new cluster has quorum, if that ${what}`, async () => {
        const archive = newFolder();
        await (await used(1, newFolder(), { archive })).stop();
        const empty = new FakeRing('2000-7');
        const node = start(1, newFolder(), { archive }, empty);
        node.quorate = false;
        assert.equal(await soonReported(node), undefined);
        [node.quorate, node.unsafePosition] = [true, unsafePosition];
        if (isWritten) empty.write('new');
        assert.match((await soonReported(node)) ?? '', /shop\/1000-1\./);
      });

    it('is told apart from the archive of a removed engine in the answer to a reader', async () => {
      const answers = [{}, { engine: null }].map((options) =>
        answerReader(start(1, newFolder(), options, new FakeRing()).archive, ''),
      );
      assert.deepEqual(
        (await Promise.all(answers)).map(({ empty }) => empty),
        [['shop'], []],
      );
    });

    it('is not reported on a wiped node that receives the data of the same history', async () => {
      const archive = newFolder();
      await (await used(1, newFolder(), { archive })).stop();
      assert.equal(await soonReported(start(1, newFolder(), { archive })), undefined);
    });

    it('is reported as soon as a new ring replaces the history of an engine without tables', async () => {
      const node = await used(1, newFolder(), { hasTables: false });
      ring.history = '500-7';
      node.store.onView();
      assert.match((await soonReported(node)) ?? '', /shop\/1000-1\./);
    });

    it('is reported at once when a node without a quorum provider sets it aside', async () => {
      const archive = newFolder();
      ring = new FakeRing('1-0');
      await (await used(1, newFolder(), { archive })).stop();
      ring = new FakeRing('1-0');
      const node = start(1, newFolder(), { archive });
      await soonReported(node);
      ring.write('new');
      assert.match((await soonReported(node)) ?? '', /shop\/1-\d{13}\./);
    });

    it('is set aside if a node without a quorum provider begins again', async () => {
      const archive = newFolder();
      ring = new FakeRing('1-0');
      await (await used(1, newFolder(), { archive })).stop();
      const restarted = start(1, newFolder(), { archive });
      await restarted.settle();
      assert.equal(restarted.problem('history'), undefined);
      await restarted.stop();
      ring = new FakeRing('1-0');
      const node = start(1, newFolder(), { archive });
      ring.write('new');
      await pass(60, node);
      assert.deepEqual(await node.texts(), ['first', 'secret']);
      assert.match(node.problem('history')!, /shop\/1-\d{13}\./);
    });
  });

  describe('in the state folder', () => {
    it('takes at most 256 MiB and four times the data, and gives up its oldest files', async () => {
      const node = await used();
      const old = (hours: number, name: string, mib: number): string =>
        plant(ownFolder(node), `${now() - hours * HOUR}-${name}`, mib * MIB);
      const files = [old(3, 'a.log', 100), old(2, '1.1.backup', 10), old(2, 'b.log', 185)];
      await node.settle();
      assert.deepEqual(files.map(existsSync), [true, true, true]);
      assert.equal(node.keys.get('runtime.archive.limited')?.value, 0);
      ring.write(randomBytes(2 * MIB).toString('hex'));
      await answerReader(node.archive, '');
      assert.deepEqual(files.map(existsSync), [false, true, true]);
      await node.settle();
      assert.equal(node.keys.get('runtime.archive.limited')?.value, 1);
    });

    it('deletes another history for the limit only after its own older files', async () => {
      const node = await used();
      const other = join(node.archive.folder!, 'shop/5-5/node-1');
      const files = [
        plant(ownFolder(node), `${now() - HOUR}-a.log`, 100 * MIB),
        plant(other, '7-1.1.backup', 200 * MIB),
      ];
      await node.settle();
      assert.deepEqual(files.map(existsSync), [false, true]);
      truncateSync(files[1]!, 300 * MIB);
      await node.settle();
      assert.deepEqual(files.map(existsSync), [false, false]);
      assert.ok((await node.texts()).includes('secret'));
    });
  });

  it('has no limit on its size in another folder, and leaves the other files there alone', async () => {
    const archive = newFolder();
    const node = await used(1, newFolder(), { archive });
    const log = plant(ownFolder(node), `${now() - HOUR}-a.log`, 300 * MIB);
    const others = [plant(archive, 'notes', 1), plant(ownFolder(node), '1-mine.txt', 1)];
    await node.settle();
    assert.ok(existsSync(log));
    await pass(60, node);
    assert.deepEqual([log, ...others].map(existsSync), [false, true, true]);
  });

  it('bounds its memory and reports its lag while its folder hangs, and then catches up', async () => {
    const [folder, peer] = [newFolder(), start(2)];
    // Opening a FIFO blocks a thread, as a mount that hangs does.
    const fifo = join(folder, 'archive/shop/1000-1/node-1', `${now()}-f.log`);
    mkdirSync(dirname(fifo), { recursive: true });
    execFileSync('mkfifo', [fifo]);
    const node = start(1, folder);
    try {
      for (let second = 0; second < 40; second++) {
        ring.write(`${second} ${'x'.repeat(MIB)}`);
        node.archive.tick();
        if (second === 0) assert.equal(node.problem('lag'), undefined);
        advance(1000);
        await peer.settle();
      }
      assert.match(node.problem('lag')!, /more than 10 seconds: its folder does not answer/);
      assert.ok(node.archive['disk'].unwrittenChars < 34 * MIB);
      assert.ok((await readFile(import.meta.filename)).length > 0);
    } finally {
      const writer = openSync(fifo, 'r+');
      rmSync(fifo);
      await sleep(50);
      closeSync(writer);
    }
    await node.settle();
    await node.settle();
    assert.equal((await node.texts()).length, 40);
    assert.equal(node.problem('lag'), undefined);
  });

  it('tells a reader that it has no quorum', async () => {
    const node = await used();
    node.quorate = false;
    const answer = answerReader(node.archive, '');
    advance(6000);
    assert.equal((await answer).engines['shop']?.problem, 'this node has no quorum');
  });
});
