import assert from 'node:assert/strict';
import fs from 'node:fs';
import { projectAround } from '@coterie/core/project';
import { pretending } from '@coterie/test-support/pretend';
import { distrustOf } from '../dist/plugins/commands.js';

describe('For a user with the id 1000', () => {
  const pretend = pretending();
  const { lstatSync } = fs;
  beforeEach(() => pretend(process, { getuid: () => 1000 }));

  it('the CLI runs the code of a project only if its package.json itself belongs to that user or to root', () => {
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

  it('the CLI runs the code of its own installation, whoever owns it, and of no other project without a package.json', () => {
    const installation = projectAround('/');
    pretend(process, { getuid: undefined });
    pretend(fs, {
      lstatSync: (path: string, options: fs.StatSyncOptions) =>
        path.startsWith('/none/') ? lstatSync(path, options) : { uid: 1001 },
    });
    assert.equal(distrustOf(installation), undefined);
    assert.equal(distrustOf('/shop'), '/shop/package.json belongs to another user');
    pretend(process, { getuid: () => 1000 });
    assert.equal(distrustOf('/none'), '/none/package.json belongs to another user');
  });
});
