import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { serviceOf } from '@coterie/sdk/define';
import { ROOT, temporaryFolder } from '@coterie/test-support';
import type { Node } from '../node.js';

/**
 * Installs an engine with this number of migrations for the next daemon of a machine. Only that machine sees the
 * package.json that adds the engine to the project.
 */
export async function installStock({ machine }: Node, migrations: number): Promise<void> {
  const project = temporaryFolder('coterie-stock-');
  const write = (path: string, json: object): void =>
    writeFileSync(join(project, path), JSON.stringify(json));
  mkdirSync(join(project, 'node_modules/stock'), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules/@coterie'), join(project, 'node_modules/@coterie'));
  const manifest = { manifest: 1, kind: 'engine', name: 'stock', entry: './plugin.js', sdk: '^0.1.0' };
  const coterie = { ...manifest, service: { number: serviceOf('stock') } };
  write('node_modules/stock/package.json', {
    name: 'stock',
    version: `1.${migrations}.0`,
    type: 'module',
    coterie,
  });
  writeFileSync(
    join(project, 'node_modules/stock/plugin.js'),
    `import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: 'stock',
  tables: { items: table({ migrations: [${'{ up: (row) => row, down: (row) => row },'.repeat(migrations)}] }) },
  commands: { put: ({ items }) => void items.set(1, {}) },
});`,
  );
  write('package.json', { private: true, dependencies: { stock: '*' } });
  const root = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { coterie?: object };
  write('root.json', { ...root, coterie: { ...root.coterie, project } });
  await machine.must('mount', '--bind', join(project, 'root.json'), join(ROOT, 'package.json'));
}
