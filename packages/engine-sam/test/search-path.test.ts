import assert from 'node:assert/strict';
import fs, {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  rmSync,
  statSync,
} from 'node:fs';
import { join } from 'node:path';
import { describeWith, root, temporaryFolder } from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import { SYSTEM_PATH, searchPath } from '../dist/daemon/search-path.js';

describe('The PATH of programs', () => {
  const pretend = pretending();
  let parent: string;
  let runDir: string;
  let warnings: string[];
  const pathWith = (node = '/opt/node'): string =>
    searchPath(runDir, { warn: (message) => void warnings.push(message) }, node);

  function assertRefused(reason: RegExp): void {
    assert.equal(pathWith(), SYSTEM_PATH);
    assert.match(warnings.splice(0).join(), reason);
    assert.deepEqual(readdirSync(runDir), []);
  }

  beforeEach(() => {
    parent = realpathSync(temporaryFolder('coterie-path-'));
    mkdirSync((runDir = join(parent, 'run')), 0o755);
    warnings = [];
  });
  afterEach(() => rmSync(parent, { recursive: true }));

  it("begins with a folder that contains only the latest daemon's node, and that every user may enter", () => {
    const folder = join(runDir, 'sam-path');
    mkdirSync(folder, 0o700);
    for (const node of ['/opt/old/node', '/opt/new/node']) {
      assert.equal(pathWith(node), `${folder}:${SYSTEM_PATH}`);
      assert.deepEqual([readdirSync(folder), readlinkSync(join(folder, 'node'))], [['node'], node]);
    }
    assert.deepEqual([statSync(folder).mode & 0o777, warnings], [0o755, []]);
  });

  it("has no further folder if the system's node is the daemon's", () => {
    const found = SYSTEM_PATH.split(':')
      .map((folder) => join(folder, 'node'))
      .find(existsSync);
    const path = pathWith(found && realpathSync(found));
    assert.equal(path === SYSTEM_PATH, found !== undefined);
  });

  it('has no folder that other users can replace', () => {
    chmodSync(runDir, 0o1777);
    assertRefused(/other users can write to .*run,/);
    chmodSync(runDir, 0o775);
    chmodSync(parent, 0o757);
    assertRefused(/other users can write to /);
    chmodSync(parent, 0o1777);
    assert.notEqual(pathWith(), SYSTEM_PATH);
  });

  it("has only folders that belong to root or to the daemon's user", () => {
    const { statSync: real } = fs;
    let owner = 1001;
    pretend(process, { geteuid: () => 1000 });
    pretend(fs, { statSync: (path: string) => ({ ...real(path), uid: path === parent ? owner : 0 }) });
    assertRefused(/other users/);
    for (owner of [0, 1000]) assert.notEqual(pathWith(), SYSTEM_PATH);
  });

  it('has no folder with a colon in its path', () => {
    mkdirSync((runDir = join(parent, 'a:b')));
    assertRefused(/colon/);
  });

  describeWith([root], 'of a daemon that runs as root', () => {
    it('has no folder that belongs to another user, or to which another group can write', () => {
      chownSync(parent, 65_534, 0);
      assertRefused(/other users/);
      chownSync(parent, 0, 65_534);
      chmodSync(parent, 0o775);
      assertRefused(/other users/);
      chmodSync(parent, 0o755);
      assert.notEqual(pathWith(), SYSTEM_PATH);
    });
  });
});
