import assert from 'node:assert/strict';
import fs from 'node:fs';
import { pretending } from '@coterie/test-support/pretend';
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
});
