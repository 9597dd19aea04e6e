import assert from 'node:assert/strict';
import { existsSync, readFileSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';
import { writeNewFile } from '../dist/data/new-file.js';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

describe('A file that a command creates', () => {
  let folder: string;
  let path: string;
  let listeners: unknown[];

  beforeEach(() => {
    folder = temporaryFolder('coterie-new-file-');
    path = join(folder, 'rows');
    listeners = SIGNALS.flatMap((signal) => process.listeners(signal));
  });
  afterEach(() => {
    rmSync(folder, { recursive: true });
    // A command handles these signals until its process ends.
    for (const signal of SIGNALS)
      for (const each of process.listeners(signal)) if (!listeners.includes(each)) process.off(signal, each);
  });

  const create = (end: () => unknown): Promise<unknown> =>
    writeNewFile(path, async (write) => {
      await write('a');
      await write('b');
      return end();
    });

  it('appears only when it is whole, and only its owner may read it', async () => {
    assert.equal(await create(() => existsSync(path)), false);
    assert.deepEqual([readdirSync(folder), readFileSync(path, 'utf8')], [['rows'], 'ab']);
    assert.equal(statSync(path).mode & 0o777, 0o600);
  });

  it('does not replace an existing file', async () => {
    writeFileSync(path, 'old');
    await assert.rejects(create(Object), /exists already/);
    assert.equal(readFileSync(path, 'utf8'), 'old');
  });

  it('leaves nothing behind after an interruption or an error', async () => {
    await assert.rejects(
      create(() => undefined),
      /interrupted/,
    );
    assert.deepEqual(readdirSync(folder), []);
    await assert.rejects(
      create(() => assert.fail('no quorum')),
      /no quorum/,
    );
    assert.deepEqual(readdirSync(folder), []);
  });

  it('is not written through a link that has the name of the unfinished file', async () => {
    const other = join(folder, 'other');
    writeFileSync(other, 'old');
    symlinkSync(other, `${path}.partial`);
    await create(Object);
    assert.deepEqual([readFileSync(other, 'utf8'), readFileSync(path, 'utf8')], ['old', 'ab']);
  });
});
