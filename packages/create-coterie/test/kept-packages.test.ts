import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { hasTarballs, keepPackages, restorePackages } from 'create-coterie';

describe('The packages of a project', () => {
  let project: string;
  const at = (path: string): string => join(project, path);
  const read = (path: string): string => fs.readFileSync(at(path), 'utf8');
  /** Replaces a file, as the installer does. */
  const write = (path: string, text: string): void => {
    fs.mkdirSync(dirname(at(path)), { recursive: true });
    fs.rmSync(at(path), { force: true });
    fs.writeFileSync(at(path), text);
  };

  beforeEach(() => {
    project = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'coterie-kept-')));
    write('package.json', '{"dependencies":{"a":"file:vendor/a.tgz"}}');
    write('node_modules/a/package.json', '{"name":"a","version":"1.0.0"}');
  });
  afterEach(() => fs.rmSync(project, { recursive: true }));

  it('come back as they were kept, more than once, and other files stay as they are', () => {
    fs.symlinkSync('a', at('node_modules/link'));
    const before = fs.statSync(at('node_modules/a/package.json')).ino;
    keepPackages(project, at('.kept'));
    for (const round of ['first', 'second']) {
      for (const path of [
        'node_modules/a/package.json',
        'node_modules/b/x',
        'yarn.lock',
        'vendor/b.tgz',
        'corosync.conf',
      ])
        write(path, round);
      restorePackages(project, at('.kept'));
      assert.deepEqual(fs.readdirSync(project).sort(), [
        '.kept',
        'corosync.conf',
        'node_modules',
        'package.json',
      ]);
      assert.deepEqual(fs.readdirSync(at('node_modules')).sort(), ['a', 'link']);
      assert.equal(fs.statSync(at('node_modules/a/package.json')).ino, before);
      assert.deepEqual([fs.readlinkSync(at('node_modules/link')), read('corosync.conf')], ['a', round]);
    }
  });

  it('stay if the kept copy is gone', () => {
    assert.throws(() => restorePackages(project, at('.kept')), /no longer in/);
    assert.match(read('node_modules/a/package.json'), /1\.0\.0/);
  });

  it('contain a tarball only if it has the same content, and is installed', () => {
    const pack = (file: string, code: string): string => {
      write('source/package/package.json', '{"name":"a","version":"1.0.0"}');
      write('source/package/index.js', code);
      execFileSync('tar', ['czf', at(file), '-C', at('source'), 'package']);
      return at(file);
    };
    const [same, other] = [pack('same.tgz', '1'), pack('other.tgz', '2')];
    assert.equal(hasTarballs(project, [same]), false);
    fs.cpSync(same, at('vendor/a.tgz'));
    assert.deepEqual([hasTarballs(project, [same]), hasTarballs(project, [other])], [true, false]);
    fs.rmSync(at('node_modules/a'), { recursive: true });
    assert.equal(hasTarballs(project, [same]), false);
  });
});
