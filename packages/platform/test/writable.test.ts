import assert from 'node:assert/strict';
import fs from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pretending, systemError } from '@coterie/test-support/pretend';
import { obstacleToFile, obstacleToFolder } from '../dist/storage/writable.js';

describe('The search for an obstacle to writing', () => {
  const pretend = pretending();
  let folder: string;
  let file: string;

  const at = (path: string): string => join(folder, path);
  const certain = (reason: string): object => ({ reason, certain: true });
  const failing =
    (code: string, more: object = {}) =>
    (): never => {
      throw Object.assign(systemError(code), more);
    };

  beforeEach(() => {
    folder = fs.mkdtempSync(join(tmpdir(), 'coterie-writable-'));
    fs.writeFileSync((file = at('file')), 'content');
  });
  afterEach(() => fs.rmSync(folder, { recursive: true }));

  it('finds none for a file or folder that exists or can be made, and changes nothing', () => {
    for (const path of [folder, at('a/b')]) assert.equal(obstacleToFolder(path), undefined);
    for (const path of [file, at('new')]) assert.equal(obstacleToFile(path, false), undefined);
    assert.equal(obstacleToFile(at('a/b'), true), undefined);
    assert.deepEqual([fs.readdirSync(folder), fs.readFileSync(file, 'utf8')], [['file'], 'content']);
  });

  it('names what is in the way', () => {
    assert.deepEqual(obstacleToFile(at('a/b'), false), certain(`${at('a')} does not exist`));
    assert.deepEqual(obstacleToFile(folder, true), certain('it is a folder'));
    assert.deepEqual(obstacleToFolder(''), certain('the path is empty'));
    for (const obstacle of [obstacleToFolder(at('file/a')), obstacleToFile(at('file/a'), false)])
      assert.deepEqual(obstacle, certain(`${file} is not a folder`));
  });

  it("follows a dangling link to a file, but does not count on the creation of its target's folder", () => {
    fs.symlinkSync('new', at('near'));
    fs.symlinkSync('a/b', at('far'));
    assert.equal(obstacleToFile(at('near'), false), undefined);
    assert.deepEqual(obstacleToFile(at('far'), true), certain(`${at('a')} does not exist`));
    assert.deepEqual(obstacleToFolder(at('near')), certain(`${at('near')} is a dangling symbolic link`));
  });

  it('refuses a socket, and opens only a regular file', () => {
    const statusOf = (kind: string): object => ({
      isDirectory: () => false,
      isSocket: () => kind === 'socket',
      isFile: () => kind === 'file',
    });
    pretend(fs, { statSync: statusOf, openSync: failing('open'), accessSync: failing('access') });
    assert.deepEqual(
      ['socket', 'file', 'fifo'].map((kind) => obstacleToFile(kind, false)),
      ['it is a socket', 'open at file', 'access at fifo'].map(certain),
    );
  });

  it('writes a private probe that overwrites nothing, in a new folder only if the writer needs one', () => {
    const calls: unknown[] = [];
    const note = (path: string, ...rest: unknown[]): number =>
      calls.push([path.replace(folder, '').replace(/-[\da-f-]{36}/, ''), rest.at(-1)]);
    pretend(fs, { mkdirSync: note, writeFileSync: note });
    assert.deepEqual([obstacleToFolder(folder), obstacleToFolder(at('a'))], [undefined, undefined]);
    const options = { flag: 'wx', mode: 0o600 };
    assert.deepEqual(calls, [
      ['/.coterie', options],
      ['/.coterie', 0o700],
      ['/.coterie/file', options],
    ]);
  });

  for (const code of ['EACCES', 'EPERM'])
    it(`is certain of ${code} only for root and for the owner`, () => {
      const status = Object.assign(fs.statSync(folder), { uid: 5 });
      pretend(fs, { writeFileSync: failing(code), statSync: () => status });
      const isCertainFor = (uid: number | undefined): boolean => {
        pretend(process, { getuid: uid === undefined ? undefined : () => uid });
        return obstacleToFolder(folder)!.certain;
      };
      assert.deepEqual([0, 5, 6, undefined].map(isCertainFor), [true, true, false, false]);
      pretend(fs, { statSync: failing(code) });
      assert.deepEqual([0, 5].map(isCertainFor), [true, false]);
    });

  it('is certain of any other error, unless the disk or the quota is full', () => {
    const obstacleOf = (code: string, more?: object): unknown => {
      pretend(fs, { writeFileSync: failing(code, more) });
      return obstacleToFolder(folder);
    };
    for (const code of ['ENOSPC', 'EDQUOT'])
      assert.deepEqual(obstacleOf(code), { reason: `${code} at ${folder}`, certain: false });
    const errno = -constants.errno.EROFS;
    assert.deepEqual(obstacleOf('EROFS', { errno }), certain(`read-only file system at ${folder}`));
    assert.deepEqual(obstacleOf('ENOENT'), certain(`nothing can be made in ${folder}`));
  });
});
