import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { pretending, systemError } from '@coterie/test-support/pretend';
import { copyTree } from '../dist/install/files.js';
import { Stage } from '../dist/install/stage.js';
import { vendorTarball } from '../dist/install/vendor-tarball.js';

describe('In a project', () => {
  const pretend = pretending();
  let root: string;
  beforeEach(() => (root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'coterie-copies-')))));
  afterEach(() => fs.rmSync(root, { recursive: true }));

  const at = (path: string): string => join(root, path);
  function write(path: string, text = '{}'): string {
    fs.mkdirSync(dirname(at(path)), { recursive: true });
    fs.writeFileSync(at(path), text);
    return at(path);
  }

  describe('the copy of a folder', () => {
    it('keeps modes, times and symlinks, and owners as far as the user may', () => {
      fs.chmodSync(write('a/file'), 0o604);
      fs.utimesSync(at('a/file'), 1000, 2000);
      fs.symlinkSync('missing', at('a/link'));
      fs.chmodSync(at('a'), 0o713);
      const { lstatSync } = fs;
      const owners: string[] = [];
      pretend(fs, {
        lstatSync: (path: string) => Object.assign(lstatSync(path), { uid: 5, gid: 6 }),
        lchownSync(path: string, uid: number, gid: number) {
          owners.push(`${relative(root, path)} ${uid}:${gid}`);
          throw systemError('EPERM');
        },
      });
      copyTree(at('a'), at('b'));
      const { mode, atimeMs, mtimeMs } = fs.statSync(at('b/file'));
      assert.deepEqual(
        [fs.statSync(at('b')).mode & 0o777, mode & 0o777, atimeMs, mtimeMs],
        [0o713, 0o604, 1e6, 2e6],
      );
      assert.deepEqual(owners, ['b/file 5:6', 'b 5:6']);
      assert.equal(fs.readlinkSync(at('b/link')), 'missing');
    });

    it("shares only the files that are linked to pnpm's store", () => {
      const isShared = (path: string, isLinked: boolean): boolean => {
        const from = write(path);
        if (isLinked) fs.linkSync(from, `${from}.store`);
        copyTree(from, `${from}.copy`);
        return fs.statSync(from).ino === fs.statSync(`${from}.copy`).ino;
      };
      const store = '.pnpm/id/node_modules';
      assert.deepEqual(
        [isShared(`${store}/a`, true), isShared(`${store}/b`, false), isShared('c', true)],
        [true, false, false],
      );
    });
  });

  describe('the stage of a change', () => {
    function staged(): (path: string) => string {
      const stage = new Stage({ root, project: root, packages: [root, at('all/a')] }, []);
      stage.fill();
      return (path) => join(stage.workspace.root, path);
    }
    beforeEach(() => ['package.json', 'all/a/package.json'].forEach((path) => write(path)));

    it('gives its owner all rights on each folder, and others no more than the original does', () => {
      fs.chmodSync(at('all'), 0o500);
      const copy = staged();
      fs.chmodSync(at('all'), 0o700);
      assert.equal(fs.statSync(copy('all')).mode & 0o777, 0o700);
    });

    it('contains neither itself nor a file that has vanished, nor a dangling link in place of a lock file', () => {
      fs.symlinkSync('missing', at('yarn.lock'));
      const readdirSync = fs.readdirSync as (path: string) => string[];
      pretend(fs, {
        readdirSync: (path: string) => [...readdirSync(path), ...(path === root ? ['gone'] : [])],
      });
      assert.deepEqual(readdirSync(staged()('')).sort(), ['all', 'package.json']);
    });

    it('has a symlink for a folder on another device, whose files cannot be hard-linked', () => {
      const mounted = dirname(write('all/a/data/file'));
      const { lstatSync } = fs;
      pretend(fs, {
        lstatSync: (path: string, options?: fs.StatSyncOptions) =>
          path === mounted ? Object.assign(lstatSync(path), { dev: -1 }) : lstatSync(path, options),
      });
      assert.equal(fs.readlinkSync(staged()('all/a/data')), mounted);
    });

    it('copies what may be written, hard-links the files of packages, and symlinks the rest', () => {
      const expected = {
        'package.json': 'copy',
        'vendor/a.tgz': 'copy',
        'vendor/notes': 'symlink',
        'src/a.js': 'symlink',
        'all/b.js': 'symlink',
        'all/a/src/a.js': 'link',
        'all/a/.git/HEAD': 'symlink',
        'all/a/src/node_modules/a.js': 'symlink',
      };
      for (const path of Object.keys(expected)) write(path);
      const copy = staged();
      const kindOf = (path: string): string => {
        if (fs.realpathSync(copy(path)) === at(path)) return 'symlink';
        return fs.statSync(copy(path)).ino === fs.statSync(at(path)).ino ? 'link' : 'copy';
      };
      assert.deepEqual(
        Object.fromEntries(Object.keys(expected).map((path) => [path, kindOf(path)])),
        expected,
      );
    });
  });

  describe('a tarball that is added', () => {
    const added = (path?: string): string =>
      vendorTarball({ arg: 'as given', name: 'a', ...(path && { path }) }, root);

    it('is copied into the folder vendor, unlike a folder or a package of a registry', () => {
      assert.deepEqual([added(), added(root)], ['as given', 'as given']);
      assert.deepEqual(
        ['a.tar.gz', 'a.tgz.1'].map((name) => added(write(name))),
        ['a@file:vendor/a.tar.gz', 'a@file:vendor/a.tgz.1.tgz'],
      );
    });

    it('never replaces another one of the same name', () => {
      const [first, same, other] = ['1', '1', '2'].map((text) => added(write('a.tgz', text)));
      assert.deepEqual([first, same, other], ['a@file:vendor/a.tgz', first, 'a@file:vendor/a-d4735e3a.tgz']);
      assert.equal(fs.readFileSync(at('vendor/a.tgz'), 'utf8'), '1');
      assert.equal(fs.readFileSync(at('vendor/a-d4735e3a.tgz'), 'utf8'), '2');
    });
  });
});
