import assert from 'node:assert/strict';
import fs from 'node:fs';
import { runDirOf } from '../../cli-kit/dist/daemon.js';
import { pretending, systemError } from '@coterie/test-support/pretend';
import { distrustOf } from '../dist/plugins/commands.js';

describe('For a user with the id 1000', () => {
  const pretend = pretending();
  beforeEach(() => pretend(process, { getuid: () => 1000 }));

  it('the CLI runs the code of a project only if its package.json itself belongs to that user or to root', () => {
    const { lstatSync } = fs;
    const isTrusted = (uid: number | undefined): boolean => {
      const status = uid === undefined ? undefined : { uid };
      pretend(fs, {
        lstatSync: (path: string, options: never) =>
          path === '/shop/package.json' ? status : lstatSync(path, options),
      });
      return distrustOf('/shop') === undefined;
    };
    assert.deepEqual([0, 1000, 1001, undefined].map(isTrusted), [true, true, false, false]);
  });

  it("a socket hides the system's daemon only if it belongs to that user or to root, and its daemon runs", () => {
    const [OWN, SYSTEM] = ['/session/coterie', '/run/coterie'];
    pretend(process.env, { COTERIE_RUN_DIR: undefined, XDG_RUNTIME_DIR: '/session' });
    const missing = (): never => {
      throw systemError('ENOENT');
    };
    const { readFileSync } = fs;
    const chosen = (uid: number, isRunning = true): string => {
      pretend(fs, {
        existsSync: (path: string) => path.endsWith('/coteried.sock'),
        statSync: () => ({ uid: BigInt(uid) }),
        readdirSync: missing,
        readFileSync(path: string, options: never) {
          if (path.startsWith('/proc/')) return readFileSync(path, options);
          return isRunning && path === `${OWN}/coteried.pid` ? `${process.pid}` : missing();
        },
      });
      return runDirOf({}, '/shop');
    };
    assert.deepEqual(
      [chosen(1000), chosen(0), chosen(1001), chosen(1000, false)],
      [OWN, OWN, SYSTEM, SYSTEM],
    );
  });
});
