import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MANAGERS, PluginRegistry, type Manager } from '../plugin-registry.js';

interface Place {
  readonly registry: PluginRegistry;
  readonly root: string;
  readonly project: string;
  readonly type: (...commands: string[]) => Promise<string>;
}

/** Gives the tests of a suite a registry, which none may ask for our names. */
export function setUp(suite: Mocha.Suite): (manager: Manager, isWorkspace: boolean) => Place {
  suite.timeout(1_200_000);
  let registry: PluginRegistry;
  before(async () => (registry = await new PluginRegistry().start()));
  afterEach(() => assert.deepEqual(registry.ownRequests, []));
  after(() => registry.stop());

  /** An empty folder for a project. */
  function place(manager: Manager, isWorkspace: boolean) {
    const { name } = MANAGERS[manager];
    const root = mkdtempSync(join(registry.folder, 'root-'));
    const project = isWorkspace ? join(root, 'apps/node') : root;
    const write = (file: string, text: string): void => writeFileSync(join(root, file), text);
    mkdirSync(project, { recursive: true });
    if (isWorkspace)
      write(
        'package.json',
        JSON.stringify({ private: true, ...(name !== 'pnpm' && { workspaces: ['apps/*'] }) }),
      );
    if (isWorkspace && name === 'pnpm') write('pnpm-workspace.yaml', 'packages:\n  - apps/*\n');
    if (name === 'yarn') write('yarn.lock', '');
    if (manager === 'yarn 4') write('.yarnrc.yml', 'nodeLinker: node-modules\n');
    const path = `PATH=${project}/node_modules/.bin:${root}/node_modules/.bin:$PATH`;
    return {
      registry,
      root,
      project,
      type: (...commands: string[]) => registry.type(manager, project, path, ...commands),
    };
  }

  return place;
}
