/**
 * `npm run site -- [--port PORT]` builds the manual as a site in site/dist, and serves it to this machine. With `--build`
 * it only builds.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { run } from '../scripts/build/ready.mjs';

const here = import.meta.dirname;
const { values } = parseArgs({
  options: { build: { type: 'boolean' }, port: { type: 'string', default: '4173' } },
});

const [locked, installed] = ['package-lock.json', 'node_modules/.package-lock.json'].map(
  (file) => statSync(join(here, file), { throwIfNoEntry: false })?.mtimeMs ?? 0,
);
if (installed < locked && run('npm', 'ci', '--prefix', here) !== 0) process.exit(1);

const { writePages } = await import('./pages.mjs');
await writePages();
if (run(join(here, 'node_modules/.bin/vitepress'), 'build', here) !== 0) process.exit(1);

if (!values.build) {
  // The server of VitePress would listen on all interfaces.
  const { preview } = await import('vite');
  const address = { host: '127.0.0.1', port: Number(values.port) };
  const { staticHost } = await import('./static-host.mjs');
  const plugins = [staticHost(join(here, 'dist'))];
  const { resolvedUrls } = await preview({ root: here, appType: 'mpa', preview: address, plugins });
  console.log(`The manual is at ${resolvedUrls?.local[0]} until you press Ctrl-C.`);
}
