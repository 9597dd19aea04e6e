import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The module is relative to this one. */
type Engine = readonly [module: string, exported: string, manifest: { readonly name: string }];

/** Makes `folder` the project of a daemon with the plugins of the repository at `root`, and with these engines. */
export function writeProject(folder: string, root: string, engines: readonly Engine[]): void {
  const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    dependencies: Record<string, string>;
  };
  for (const [module, exported, manifest] of engines) {
    const { name } = manifest;
    const place = join(folder, 'node_modules', name);
    mkdirSync(place, { recursive: true });
    const coterie = { ...manifest, entry: './plugin.js', sdk: '^0.1.0' };
    writeFileSync(
      join(place, 'package.json'),
      JSON.stringify({ name, version: '1.0.0', type: 'module', coterie }),
    );
    writeFileSync(
      join(place, 'plugin.js'),
      `export { ${exported} as plugin } from '${new URL(module, import.meta.url).href}';`,
    );
    dependencies[name] = '1.0.0';
  }
  symlinkSync(join(root, 'node_modules/@coterie'), join(folder, 'node_modules/@coterie'));
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ private: true, dependencies }));
}
