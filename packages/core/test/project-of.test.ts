import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { projectOf } from '@coterie/core/project';

const DAEMON = { dependencies: { '@coterie/core': '*' } };
const PACKAGES = {
  workspace: {},
  'workspace/daemon': DAEMON,
  'workspace/library': {},
  daemon: DAEMON,
  'daemon/inner': DAEMON,
  app: { dependencies: { coterie: '*' } },
  'app/node_modules/coterie': { name: 'coterie' },
};

describe('projectOf', () => {
  let folder: string;
  before(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'coterie-project-')));
    for (const [path, json] of Object.entries(PACKAGES)) {
      mkdirSync(join(folder, path), { recursive: true });
      writeFileSync(join(folder, path, 'package.json'), JSON.stringify(json));
    }
  });
  after(() => rmSync(folder, { recursive: true }));

  for (const [title, program, hint, expected] of [
    [
      'finds the daemon of a hoisted program',
      'workspace/node_modules/.bin',
      'workspace/daemon',
      'workspace/daemon',
    ],
    ["finds the project behind pnpm's shim", 'app/node_modules/coterie/dist/bin', 'app', 'app'],
    ['ignores a package that is no daemon', 'workspace/node_modules/.bin', 'workspace/library', 'workspace'],
    ['ignores a daemon of another installation', 'workspace/node_modules/.bin', 'daemon', 'workspace'],
    ['prefers the daemon that has the program', 'daemon/node_modules/.bin', 'daemon/inner', 'daemon'],
  ] as const)
    it(title, () =>
      assert.equal(
        projectOf(join(folder, program, 'coteried'), [join(folder, hint)]),
        join(folder, expected),
      ),
    );
});
