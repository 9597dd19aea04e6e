import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RecordedLog, until } from '@coterie/test-support';
import { HistoryFiles, historyFiles, readHistory, recordLine } from '@coterie/contract/history';

const clock = { now: () => 1, wall: () => 1000 };
const head = recordLine({
  ...{ at: 1000, up: 1, kind: 'node', format: 1, node: 3, cluster: 'test' },
  ...{ names: {}, settings: {} },
});
const line = recordLine({ at: 1000, up: 1, kind: 'asked', why: 'x'.repeat(400) });

describe('the files of a history', () => {
  let folder: string;
  let log: RecordedLog;
  const open = () => {
    const files = new HistoryFiles(folder, clock, log);
    files.begin(head);
    return files;
  };
  const paths = () =>
    historyFiles(readdirSync(join(folder, 'history'))).map((each) =>
      join(folder, 'history', `${each}.jsonl`),
    );
  const history = () =>
    readHistory(
      paths()
        .map((path) => readFileSync(path, 'utf8'))
        .join(''),
    );

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-history-'));
    log = new RecordedLog();
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('have a bounded size, and each says whose they are', async () => {
    const files = open();
    // Twelve files of 1 MiB.
    for (let i = 0; i < 60; i++) {
      for (let j = 0; j < 500; j++) files.add(line);
      await files.close();
    }
    assert.equal(paths().length, 8);
    for (const path of paths()) {
      assert.ok(statSync(path).size < 1.5 * 2 ** 20);
      assert.equal(readHistory(readFileSync(path, 'utf8'))?.node, 3);
      assert.equal(statSync(path).mode & 0o077, 0);
    }
    assert.deepEqual(log.lines, []);
  });

  it('can be read while the daemon writes them', async () => {
    const files = open();
    assert.deepEqual((await files.read({}, 9999)).lines, []);
    await files.close();
    assert.deepEqual((await files.read({}, 9999)).lines, [head]);
  });

  it('continue behind a line over which a former life died', async () => {
    await open().close();
    writeFileSync(paths()[0]!, '{"at":1,"up":', { flag: 'a' });
    const files = open();
    files.add(line);
    await files.close();
    const { records, damaged } = history()!;
    assert.deepEqual([records.map(({ kind }) => kind), damaged], [['node', 'node', 'asked'], 1]);
  });

  it('lack records while the disk refuses them, and say how many', async () => {
    // A file is where the folder should be.
    writeFileSync(join(folder, 'history'), '');
    const files = open();
    for (let i = 0; i < 3; i++) {
      files.add(line);
      await files.close();
    }
    assert.equal(log.lines.length, 1, log.lines.join('\n'));
    rmSync(join(folder, 'history'));
    files.add(line);
    await until(() => readdirSync(folder).length > 0);
    await files.close();
    const { node, records } = history()!;
    assert.equal(node, 3);
    const gap = records.find((record) => record.kind === 'gap');
    assert.equal(gap?.records, 4);
    assert.equal(records.at(-1)?.kind, 'asked');
  });

  it('take no more lines than fit into their memory', async () => {
    const files = open();
    for (let i = 0; i < 10_000; i++) files.add(line);
    await files.close();
    files.add(line);
    await files.close();
    const { records } = history()!;
    const gap = records.find((record) => record.kind === 'gap');
    assert.ok(gap !== undefined && gap.records > 9000, `${gap?.records}`);
    assert.equal(records.filter(({ kind }) => kind === 'asked').length, 10_001 - gap.records);
  });
});
