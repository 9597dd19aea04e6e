import { execFileSync } from 'node:child_process';
import { basename, join } from 'node:path';
import { ROOT } from '@coterie/test-support';

/** Packs an engine of the examples as its author would, into the folder `output`. */
export function packExample(name: string, output: string): void {
  const options = ['--silent', '--workspace', `@acme/${name}`, '--pack-destination', output];
  execFileSync('npm', ['pack', ...options], { cwd: ROOT, stdio: 'pipe' });
}

const built = { deb: new Map<string, string>(), rpm: new Map<string, string>() };

/** Builds packages for this machine as users do, each once for all test files. Returns the path of each, by name. */
export function build(format: 'deb' | 'rpm', ...names: readonly string[]): ReadonlyMap<string, string> {
  const missing = names.filter((name) => !built[format].has(name));
  if (missing.length > 0) for (const [name, file] of runBuild(format, missing)) built[format].set(name, file);
  return new Map(names.map((name) => [name, built[format].get(name)!]));
}

function runBuild(format: 'deb' | 'rpm', names: readonly string[]): ReadonlyMap<string, string> {
  const options = ['--format', format, '--architecture', process.arch, ...names];
  const output = execFileSync('npm', ['run', '--silent', 'package', '--', ...options], {
    cwd: ROOT,
    env: { COTERIE_NODE_SOURCE: 'conda-forge', ...process.env },
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const files = output.split('\n').filter((line) => line.endsWith(`.${format}`));
  return new Map(files.map((file) => [basename(file).split(/[_-]\d/)[0]!, join(ROOT, file)]));
}
