import assert from 'node:assert/strict';
import { createReadStream, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LoggedCommit } from '../dist/archive/chunks.js';
import { NO_POSITION, countOf } from '../dist/archive/positions.js';
import { readBackup } from '../dist/backup-file.js';
import { writeArchivedBackup } from '../dist/reading/archived-backup.js';
import { LATEST, momentText } from '../dist/reading/moments.js';
import { ArchiveReader } from '../dist/reading/reader.js';
import type { ArchivedEngine } from '../dist/wire.js';
import { temporaryFolders } from './folder.js';
import { WrittenFolder } from './written-archive.js';

/** Commits at these times, each of which adds a key that is named after its time. */
function commitsAfter(follows: string, ...times: number[]): LoggedCommit[] {
  return times.map((time) => {
    const position = `${countOf(follows) + 1}.${time}`;
    const commit = { follows, position, time, generation: 0, text: `[1,${time},1]\nk${time}\t1` };
    follows = position;
    return commit;
  });
}

const announcement = (position: string, time: number): LoggedCommit[] => [
  { follows: position, position, time, generation: 0, text: '' },
];
const HEAD = [['head', Buffer.from('head')]] as const;
const literally = (...parts: (string | number)[]): RegExp =>
  new RegExp(
    parts.map((part) => (typeof part === 'number' ? momentText(part).replace('+', '\\+') : part)).join(''),
  );

describe('The reader of an archive', () => {
  const newFolder = temporaryFolders();
  let folder: string;
  let remarks: string[];
  const remark = (text: string): void => void remarks.push(text);
  const runDir = (): string => assert.fail('no node is needed');

  beforeEach(() => {
    folder = newFolder();
    remarks = [];
  });

  async function founded(node = 1, history = '90-1', engine = 'db'): Promise<WrittenFolder> {
    const written = new WrittenFolder(folder, engine, history, node);
    await written.base(parseInt(history, 10), NO_POSITION, HEAD);
    return written;
  }

  /** @param own what a node says of the engine. Without it, the folder is read without a node. */
  const open = (own?: ArchivedEngine): Promise<ArchiveReader> =>
    own === undefined
      ? ArchiveReader.open({ folder, runDir, remark })
      : ArchiveReader.of({ folder, engines: { db: own }, excluded: ['web'] }, remark);

  /** Returns the times of the commits that the state contains. */
  async function at(moment: number, own?: ArchivedEngine): Promise<number[] | undefined> {
    const state = await (await open(own)).stateAt('db', moment);
    const text = state?.records.map(([, value]) => Buffer.from(value).toString()).join('');
    return text === undefined
      ? undefined
      : Array.from(text.matchAll(/^k(\d+)\t/gm), ([, time]) => Number(time));
  }

  async function since(time: number, own?: ArchivedEngine): Promise<unknown[]> {
    const all: unknown[] = [];
    for await (const part of (await open(own)).textsSince('db', time))
      all.push(
        ...(Array.isArray(part) ? part.filter(Boolean).map((text) => Number(text.split(',')[1])) : [part]),
      );
    return all;
  }

  function damage(file: string): void {
    const bytes = readFileSync(file);
    bytes[bytes.length - 2]! ^= 1;
    writeFileSync(file, bytes);
  }

  it('shows each moment, and refuses one after the end unless a node vouches for it', async () => {
    await (await founded()).chunk(commitsAfter(NO_POSITION, 100, 200, 300));
    const own = { history: '90-1', position: '3.300' };
    assert.deepEqual([await at(199), await at(200), await at(300)], [[100], [100, 200], [100, 200, 300]]);
    assert.deepEqual([await at(LATEST), await at(400, own)], [await at(300), await at(300)]);
    assert.equal(await at(99), undefined);
    await assert.rejects(at(400), literally('ends at ', 300));
    await assert.rejects(at(Date.parse('2999-01-01'), own), /is in the future/);
    await assert.rejects(at(400, { ...own, position: '4.350' }), /ends at/);
  });

  it('refuses what a node without quorum cannot know, but shows earlier moments', async () => {
    await (await founded()).chunk(commitsAfter(NO_POSITION, 100, 200));
    const own = { history: '90-1', position: '2.200', problem: 'this node has no quorum' };
    for (const read of [() => at(300, own), () => at(LATEST, own), () => since(0, own)])
      await assert.rejects(read, /this node has no quorum/);
    assert.deepEqual(await at(150, own), [100]);
    await (await founded(1, '90-1', 'busy')).chunk(commitsAfter(NO_POSITION, 100, 400));
    await assert.rejects(at(300, { problem: 'it is loading' }), /it is loading/);
  });

  it('names the ends of a gap, until another node fills it', async () => {
    const first = await founded();
    await first.chunk(commitsAfter(NO_POSITION, 100, 200));
    await first.chunk(commitsAfter('3.300', 400, 500));
    await assert.rejects(at(250), literally('gap from ', 200, ' to ', 400));
    await assert.rejects(at(450), /lacks a backup or some writes/);
    assert.deepEqual(await at(200), [100, 200]);
    assert.deepEqual(await since(0), [100, 200, { from: 200, to: 400 }, 400, 500]);
    await (await founded(2)).chunk(commitsAfter('1.100', 200, 300, 400));
    assert.deepEqual(
      [await at(250), await at(450)],
      [
        [100, 200],
        [100, 200, 300, 400],
      ],
    );
    assert.deepEqual(await since(0), [100, 200, 300, 400, 500]);
  });

  it('ends a gap where a node has announced its position, for the state as for the changes', async () => {
    const written = await founded();
    await written.chunk(commitsAfter(NO_POSITION, 100));
    await written.chunk(announcement('2.200', 300));
    await written.chunk(commitsAfter('2.200', 400));
    await assert.rejects(at(250), literally('gap from ', 100, ' to ', 300));
    assert.deepEqual([await since(0), await since(300)], [[100, { from: 100, to: 300 }, 400], [400]]);
  });

  it('does not take an engine for idle whose log has ended long before that of another engine', async () => {
    await (await founded()).chunk(commitsAfter(NO_POSITION, 100));
    await (await founded(1, '90-1', 'busy')).chunk(commitsAfter(NO_POSITION, 100, 3_600_000));
    assert.deepEqual(await at(70_000), [100]);
    await assert.rejects(at(600_000), literally('ends at ', 100, '.* move ', join(folder, 'db')));
  });

  it('says that a log is damaged if a line hides the later chunks, but not if its last chunk is incomplete', async () => {
    const written = await founded();
    const log = await written.chunk(commitsAfter(NO_POSITION, 100));
    const offset = readFileSync(log).length;
    for (const [follows, time] of [
      ['1.100', 200],
      ['2.200', 300],
    ] as const)
      await written.chunk(commitsAfter(follows, time));
    const bytes = readFileSync(log);
    for (const end of [offset + 5, offset + 40]) {
      writeFileSync(log, bytes.subarray(0, end));
      assert.deepEqual([await at(LATEST), remarks], [[100], []]);
    }
    writeFileSync(log, bytes.fill('#', offset, offset + 1));
    await at(LATEST);
    assert.deepEqual(remarks, [`${log} is damaged at byte ${offset}.`]);
  });

  it('refuses a moment before its files begin, if the engine existed then', async () => {
    await (await founded()).chunk(commitsAfter('5.100', 200));
    await assert.rejects(at(150), literally('begins at ', 200));
    assert.deepEqual(await since(50), [{ from: undefined, to: 200 }, 200]);
    assert.deepEqual(await since(150), [200]);
  });

  it('shows a state that a restore has abandoned, but does not list its changes', async () => {
    const written = await founded();
    await written.chunk(commitsAfter(NO_POSITION, 100, 200, 300, 400));
    await written.chunk([...announcement('1.100', 500), ...commitsAfter('1.100', 600, 700)]);
    assert.deepEqual(
      [await at(350), await at(550), await at(LATEST)],
      [[100, 200, 300], [100], [100, 600, 700]],
    );
    await assert.rejects(at(450), literally('gap from ', 400, ' to ', 500));
    assert.deepEqual(await since(0), [100, 600, 700]);
  });

  it('refuses the time before a force, unless another node has the writes that were given up', async () => {
    const forced = commitsAfter('1.100', 500, 600).map((commit) => ({ ...commit, generation: 1 }));
    await (await founded()).chunk([...commitsAfter(NO_POSITION, 100), ...forced]);
    await assert.rejects(at(250), literally('gap from ', 100, ' to ', 500));
    assert.deepEqual([await at(100), await at(550), await since(0)], [[100], [100, 500], [100, 500, 600]]);
    await (await founded(2)).chunk(commitsAfter(NO_POSITION, 100, 200, 300));
    assert.deepEqual(await at(250), [100, 200]);
  });

  it('refuses only the times that occur twice after the time was set back', async () => {
    const written = await founded();
    await written.chunk(commitsAfter(NO_POSITION, 100, 500));
    await written.chunk(commitsAfter('2.500', 300));
    await written.chunk(commitsAfter('3.300', 400));
    const own = { history: '90-1', position: '4.400' };
    for (const moment of [300, 450, 500])
      await assert.rejects(at(moment, own), /set back from .* occur twice/);
    assert.deepEqual(await at(299), [100]);
    assert.deepEqual(
      [await at(LATEST), await at(501, own)],
      [
        [100, 300, 400, 500],
        [100, 300, 400, 500],
      ],
    );
    assert.deepEqual([await since(0), await since(350)], [[100, 500, 300, 400], [400]]);
  });

  it("uses another node's files in place of damaged ones, and reports a gap if there are none", async () => {
    const logs: string[] = [];
    for (const node of [1, 2]) {
      const written = await founded(node);
      await written.chunk(commitsAfter(NO_POSITION, 100), 1);
      logs.push(await written.chunk(commitsAfter('1.100', 200), 2));
      await written.chunk(commitsAfter('2.200', 300), 3);
    }
    damage(logs[1]!);
    damage(join(logs[1]!, '../90-0.0.backup'));
    assert.deepEqual(
      [await at(LATEST), await since(0)],
      [
        [100, 200, 300],
        [100, 200, 300],
      ],
    );
    assert.match(remarks.join('\n'), /backup cannot be used[^]*log is damaged at byte 0/);
    damage(logs[0]!);
    await assert.rejects(at(250), literally('gap from ', 100, ' to ', 300));
    assert.deepEqual(await since(0), [100, { from: 100, to: 300 }, 300]);
  });

  it('reports a gap for a file that expires while it is being read', async () => {
    const written = await founded();
    await written.chunk(commitsAfter(NO_POSITION, 100), 1);
    const expiring = await written.chunk(commitsAfter('1.100', 200), 2);
    await written.chunk(commitsAfter('2.200', 300), 3);
    const parts = (await open()).textsSince('db', 0);
    await parts.next();
    rmSync(expiring);
    assert.deepEqual((await parts.next()).value, { from: 100, to: 300 });
    assert.deepEqual(remarks, []);
  });

  it('never takes the state of a cluster that has begun without its data for the latest one', async () => {
    await (await founded()).chunk(commitsAfter(NO_POSITION, 100, 200));
    await (await founded(1, '490-2')).chunk(commitsAfter(NO_POSITION, 500, 600));
    const refusal = literally('90-1 ends at ', 200);
    await assert.rejects(at(LATEST), refusal);
    await assert.rejects(since(0), refusal);
    await assert.rejects(at(LATEST, { history: '490-2', position: '2.600' }), refusal);
    await assert.rejects(at(300), /gap from/);
    assert.deepEqual([await at(200), await at(550)], [[100, 200], [500]]);
    assert.deepEqual(await at(LATEST, { history: '90-1', position: '2.200' }), [100, 200]);
  });

  it('names the end of the lost data while the node has none, instead of denying that it has existed', async () => {
    await (await founded()).chunk(commitsAfter(NO_POSITION, 100, 200));
    const readerWith = (empty: string[]): Promise<ArchiveReader> =>
      ArchiveReader.of({ folder, engines: {}, excluded: [], empty }, remark);
    for (const moment of [300, LATEST]) {
      await assert.rejects(
        (await readerWith(['db'])).stateAt('db', moment),
        literally('ends at ', 200, '. Give that time$'),
      );
      assert.equal(await (await readerWith([])).stateAt('db', moment), undefined);
    }
    assert.equal((await (await readerWith(['db'])).stateAt('db', 200))?.time, 200);
    await founded(1, '80-1', 'unlogged');
    await assert.rejects(
      (await readerWith(['unlogged'])).stateAt('unlogged', LATEST),
      literally('ends at ', 80),
    );
    assert.equal(await (await readerWith([])).stateAt('unlogged', LATEST), undefined);
  });

  describe('gives only advice that works', () => {
    const lost = commitsAfter(NO_POSITION, 100, 200);
    const interim = commitsAfter(NO_POSITION, 500, 600);
    for (const [what, first, second, own] of [
      ['with one history', lost, [], { history: '90-1', position: '3.250' }],
      ['after an empty start', lost, interim, { history: '490-2', position: '2.600' }],
      [
        'after an empty start and a restore',
        [...lost, ...announcement('2.200', 800)],
        interim,
        { history: '90-1', position: '2.200' },
      ],
    ] as const)
      it(what, async () => {
        await (await founded()).chunk(first);
        if (second.length > 0) await (await founded(1, '490-2')).chunk(second);
        let followed = 0;
        for (const node of [undefined, own])
          for (const moment of [150, 200, 300, 500, 550, 600, 700, 800, 900, LATEST]) {
            const refusal = await at(moment, node).then(() => '', String);
            if (!/Give th/.test(refusal)) continue;
            const advised = Array.from(refusal.matchAll(/ends at ([^ ,]+?)[.,] /g), ([, time]) =>
              Date.parse(time!),
            );
            if (refusal.includes('"latest"')) advised.push(LATEST);
            for (const time of advised) await assert.doesNotReject(at(time, node), refusal);
            followed += advised.length;
          }
        if (first === lost) assert.ok(followed > 0);
        else await assert.rejects(at(600), /490-2 ends at .* 90-1 ends at .*\. Move the others out of/);
      });

    it('to a command that takes no moment', async () => {
      await (await founded()).chunk(lost);
      await (await founded(1, '490-2')).chunk(interim);
      await assert.rejects(since(0), /ends at \S+\. Move the others out of/);
    });
  });

  it('says why it lacks an engine', async () => {
    await founded();
    const reader = await open({ history: '90-1' });
    await assert.rejects(reader.stateAt('web', LATEST), /because of store.exclude/);
    await assert.rejects(reader.stateAt('bd', LATEST), /no engine "bd", only db/);
    await assert.rejects(ArchiveReader.of({ engines: {}, excluded: [] }, remark), /keeps no archive/);
    await assert.rejects(
      ArchiveReader.open({ folder: join(folder, 'no'), runDir, remark }),
      /cannot read the archive/,
    );
  });

  it('writes a backup with idle engines and those without a log, but not those that did not exist yet', async () => {
    await (await founded()).chunk(commitsAfter(NO_POSITION, 100, 200, 600));
    await (await founded(1, '90-1', 'idle')).chunk(commitsAfter(NO_POSITION, 100));
    await (await founded(1, '490-1', 'young')).chunk(commitsAfter(NO_POSITION, 500));
    await founded(1, '80-1', 'unlogged');
    await founded(1, '480-1', 'young-unlogged');
    const file = join(newFolder(), 'backup');
    const write = (): Promise<{ omitted: string[] }> =>
      writeArchivedBackup(file, momentText(300), { folder, runDir, remark });
    assert.deepEqual((await write()).omitted, ['young', 'young-unlogged']);
    assert.deepEqual([...(await readBackup(createReadStream(file))).keys()], ['db', 'idle', 'unlogged']);
    assert.match(remarks.join('\n'), literally('last write to db was at ', 200, '[^]*unlogged has no log'));
    await assert.rejects(write, { code: 'COTERIE_E_BACKUP', message: /exists already/ });
  });
});
