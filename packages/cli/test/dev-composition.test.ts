import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';
import { composeDaemon } from '../dist/dev/plugin-daemon.js';

describe('The plugins that "coterie dev" runs', () => {
  let folder: string;

  beforeEach(() => void (folder = temporaryFolder('coterie-dev-')));
  afterEach(() => rmSync(folder, { recursive: true }));

  function write(path: string, json: object): string {
    mkdirSync(join(folder, path), { recursive: true });
    writeFileSync(join(folder, path, 'package.json'), JSON.stringify(json));
    return join(folder, path);
  }

  const plugin = (packageName: string, name: string): object => ({
    name: packageName,
    coterie: { manifest: 1, name },
  });

  /** @param installed the project's development dependencies, by the names under which it has installed them */
  function composed(
    project: object,
    installed: Record<string, object>,
    engines?: ReadonlyMap<string, string>,
  ): string[] {
    write('.', {
      ...project,
      devDependencies: Object.fromEntries(Object.keys(installed).map((name) => [name, '*'])),
    });
    for (const [name, json] of Object.entries(installed)) write(`node_modules/${name}`, json);
    composeDaemon(folder, join(folder, 'daemon'), engines);
    const text = readFileSync(join(folder, 'daemon/package.json'), 'utf8');
    const { dependencies } = JSON.parse(text) as { dependencies: object };
    return Object.keys(dependencies)
      .filter((name) => !name.startsWith('@coterie/'))
      .sort();
  }

  it('exclude an earlier release of the plugin, even if the package or the engine had another name', () => {
    const installed = {
      earlier: plugin('stock', 'stock'),
      'renamed-engine': plugin('stock', 'shelf'),
      '@old/stock': plugin('@old/stock', 'stock'),
    };
    assert.deepEqual(composed(plugin('stock', 'stock'), installed), ['stock']);
  });

  it("exclude an earlier release of a program's own engine", () => {
    const engines = new Map([
      ['@project/stock', write('engines/stock', { coterie: { manifest: 1, name: 'stock' } })],
    ]);
    assert.deepEqual(composed({}, { earlier: plugin('stock', 'stock') }, engines), ['@project/stock']);
  });

  it('exclude a second release of a dependency', () => {
    const installed = { 'earlier-tax': plugin('tax', 'tax'), tax: plugin('tax', 'tax') };
    assert.deepEqual(composed(plugin('stock', 'stock'), installed), ['stock', 'tax']);
  });

  it('include a dependency that has only an alias, and a fork beside its original', () => {
    const installed = {
      vat: plugin('@acme/tax', 'tax'),
      fork: plugin('fork', 'mail'),
      mail: plugin('mail', 'mail'),
    };
    assert.deepEqual(composed(plugin('stock', 'stock'), installed), ['fork', 'mail', 'stock', 'vat']);
  });
});
