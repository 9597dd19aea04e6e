import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { pretending, systemError } from '@coterie/test-support/pretend';
import { defaultRunDir, membersRunDir } from '../dist/client/frames.js';
import { localSockets, rememberSocket } from '../dist/client/local-daemon.js';
import { defaultStateDir } from '../dist/system/state-dir.js';

describe('The folders of a user', () => {
  const pretend = pretending();
  const beUser = (uid: number | undefined): void =>
    pretend(process, { getuid: uid === undefined ? undefined : () => uid });

  beforeEach(() => {
    beUser(1000);
    pretend(os, { homedir: () => '/home/ada', tmpdir: () => '/scratch' });
    for (const name of ['COTERIE_RUN_DIR', 'XDG_RUNTIME_DIR', 'STATE_DIRECTORY', 'XDG_STATE_HOME'])
      pretend(process.env, { [name]: undefined });
  });

  it("hold state in the unit's folder, else in root's, else in the user's", () => {
    const folders = [defaultStateDir()];
    const after = (change: () => void): number => (change(), folders.push(defaultStateDir()));
    after(() => beUser(undefined));
    after(() => pretend(os, { homedir: () => assert.fail('no such user') }));
    after(() => pretend(process.env, { XDG_STATE_HOME: '/state', STATE_DIRECTORY: '' }));
    after(() => beUser(0));
    after(() => pretend(process.env, { STATE_DIRECTORY: '/first:/second' }));
    assert.deepEqual(folders, [
      '/home/ada/.local/state/coterie',
      '/home/ada/.local/state/coterie',
      '/.local/state/coterie',
      '/state/coterie',
      '/var/lib/coterie',
      '/first',
    ]);
  });

  it("hold sockets in the named folder, else in root's, else in the user's", () => {
    const folders = [defaultRunDir()];
    const after = (change: () => void): number => (change(), folders.push(defaultRunDir()));
    after(() => beUser(undefined));
    after(() => pretend(process.env, { XDG_RUNTIME_DIR: '/session' }));
    after(() => beUser(0));
    after(() => pretend(process.env, { COTERIE_RUN_DIR: '/named/' }));
    assert.deepEqual(folders, [
      '/scratch/coterie-1000',
      '/scratch/coterie--1',
      '/session/coterie',
      '/run/coterie',
      '/named/',
    ]);
    assert.equal(membersRunDir(), '/named-members');
  });

  describe('lead a client', () => {
    const OWN = '/scratch/coterie-1000/coteried.sock';
    const SYSTEM = '/run/coterie/coteried.sock';

    function socketsWith(owners: Readonly<Record<string, number>>): readonly string[] {
      const statSync = (path: string): object => {
        if (!(path in owners)) throw systemError('ENOENT');
        return { uid: BigInt(owners[path]!) };
      };
      pretend(fs, { statSync });
      return localSockets();
    }

    // A socket that was reached with another run folder does not count.
    afterEach(() => {
      pretend(process.env, { COTERIE_RUN_DIR: '/forgotten' });
      rememberSocket('');
    });

    it("first to its user's socket, if that is missing or belongs to the user or to root", () => {
      for (const own of [{}, { [OWN]: 1000 }, { [OWN]: 0 }])
        assert.deepEqual(socketsWith({ ...own, [SYSTEM]: 0 }), [OWN, SYSTEM]);
    });

    it("past another user's socket, but only if the system has a daemon", () => {
      assert.deepEqual(socketsWith({ [OWN]: 1001, [SYSTEM]: 0 }), [SYSTEM]);
      assert.deepEqual(socketsWith({ [OWN]: 1001 }), [OWN, SYSTEM]);
    });

    it('past the socket of any user if the system does not report its own', () => {
      beUser(undefined);
      assert.deepEqual(socketsWith({ '/scratch/coterie--1/coteried.sock': 1000, [SYSTEM]: 0 }), [SYSTEM]);
    });

    it("only to the system's socket if it is root, and only to a folder that is named", () => {
      beUser(0);
      assert.deepEqual(socketsWith({}), [SYSTEM]);
      pretend(process.env, { COTERIE_RUN_DIR: '/named' });
      assert.deepEqual(socketsWith({ '/named/coteried.sock': 1001, [SYSTEM]: 0 }), ['/named/coteried.sock']);
    });

    it('only to the socket that it has reached before, while its own folder is the same', () => {
      rememberSocket(SYSTEM);
      assert.deepEqual(socketsWith({ [OWN]: 1000 }), [SYSTEM]);
      pretend(process.env, { XDG_RUNTIME_DIR: '/session' });
      assert.deepEqual(socketsWith({}), ['/session/coterie/coteried.sock', SYSTEM]);
    });
  });
});
