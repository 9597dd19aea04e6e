import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { builtBy, keyOfFiles } from '@coterie/test-support/projects/checkout';

/** Packs an engine of the examples as its author would, into the folder `output`. */
export function packExample(name: string, output: string): void {
  const options = ['--silent', '--workspace', `@acme/${name}`, '--pack-destination', output];
  execFileSync('npm', ['pack', ...options], { cwd: ROOT, stdio: 'pipe' });
}

/** The packages that do not contain Node.js. */
const OURS = 'coterie coterie-corosync';

/** Returns the path of a shared package, built for this machine as users do. */
export function packageFile(format: 'deb' | 'rpm', name: string): string {
  const source = process.env['COTERIE_NODE_SOURCE'] ?? 'conda-forge';
  const build = (names: string): string =>
    `COTERIE_NODE_SOURCE=${source} npm run package -- --format ${format} ${names}; mv build/packages/*.${format} "$0"`;
  // The compression of Node.js takes long, and only changes of the packaging affect its result.
  const folder =
    name === 'coterie-node'
      ? builtBy(`node-${format}`, build(name), keyOfFiles(/^packaging\//))
      : builtBy(format, build(OURS));
  return join(
    folder,
    readdirSync(folder).find((file) => file.split(/[_-]\d/)[0] === name)!,
  );
}
