import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { install, setStateAside, textIn } from '../dist/cli/cluster/node-files.js';

describe('The files of a new node', () => {
  let folder: string;
  let said: string[];
  const say = (line: string): void => void said.push(line);
  const modeOf = (...path: string[]): number => statSync(join(folder, ...path)).mode & 0o777;

  beforeEach(() => ([folder, said] = [mkdtempSync(join(tmpdir(), 'coterie-')), []]));
  afterEach(() => rmSync(folder, { recursive: true }));

  it('get their mode, even over a readable temporary file, and only their owner can read the earlier ones', () => {
    const key = join(folder, 'key');
    writeFileSync(`${key}.partial`, '', { mode: 0o644 });
    for (const content of ['old', 'old', 'new']) install(key, Buffer.from(content), 0o400, say);
    const files = readdirSync(folder).map((name) => [readFileSync(join(folder, name), 'utf8'), modeOf(name)]);
    assert.deepEqual(files, [
      ['new', 0o400],
      ['old', 0o600],
    ]);
    assert.deepEqual(
      said.map((line) => line.split(' ')[0]),
      ['Wrote', 'Kept', 'Wrote'],
    );
  });

  it('are read in any encoding, and may be missing, but not unreadable or unwritable', () => {
    const file = join(folder, 'conf');
    assert.equal(textIn(file), undefined);
    writeFileSync(file, '\ufefftotem', 'utf16le');
    assert.equal(textIn(file), 'totem');
    assert.throws(() => textIn(folder), /cannot read .*EISDIR/);
    mkdirSync(join(folder, 'key.partial'));
    assert.throws(() => install(join(folder, 'key'), Buffer.of(1), 0o400, say), /cannot write to/);
    assert.throws(() => setStateAside(file, say), /cannot move the state .*ENOTDIR/);
  });

  it('replace the earlier state, which moves to a private folder without the ring numbers', () => {
    const [kept, moved] = [
      ['before-1', 'lost+found', 'ringid_1'],
      ['a.ringid_1', 'lost+found.store'],
    ];
    for (const name of kept) writeFileSync(join(folder, name), '');
    for (const path of [folder, join(folder, 'none')]) setStateAside(path, say);
    assert.deepEqual([readdirSync(folder), said], [kept, []]);
    for (const name of moved) writeFileSync(join(folder, name), '');
    setStateAside(folder, say);
    const [aside, ...others] = readdirSync(folder).filter((name) => !kept.includes(name));
    assert.deepEqual([readdirSync(join(folder, aside!)), modeOf(aside!), others], [moved, 0o700, []]);
  });
});
