import { writeFileSync } from 'node:fs';
import { join, parse } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { hostSdk } from '@coterie/core';
import { makeFolderSync } from '@coterie/sdk/internal';
import { engineModules } from './engine-modules.js';
import type { ExportedEngine, ProbeResult } from './engine-probe-main.js';
import { packageJsonIn } from './plugin-daemon.js';
import { Spares } from './spares.js';

const IMPORT_TIMEOUT_MS = 30_000;

/** True for a project that is no plugin, and defines engines in its own modules, as the program of a member does. */
export function hasOwnEngines(folder: string): boolean {
  const json = packageJsonIn(folder);
  return Object.keys(json).length > 0 && json.coterie === undefined && engineModules(folder).length > 0;
}

/** The latest version of each engine that the built project exports. @throws Error with what its author has to mend */
export async function projectEngines(
  folder: string,
  signal: AbortSignal,
  spares = new Spares(),
): Promise<readonly ExportedEngine[]> {
  const all = engineModules(folder);
  const built = all.filter((file) => file.endsWith('js'));
  // Node.js runs TypeScript itself from 22.18 on.
  const engines = await probe(built.length > 0 ? built : all, folder, signal, spares);
  if (engines.length === 0) throw new Error(`no module of ${folder} exports what defineEngine returns`);
  const names = new Set(engines.map(({ manifest }) => manifest.name));
  return Array.from(names, (name) => latestOf(engines.filter(({ manifest }) => manifest.name === name)));
}

/** Writes a plugin that re-exports the engine into a new folder, for a daemon. */
export function writePlugin({ file, path, manifest, schema }: ExportedEngine, folder: string): void {
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
  const coterie = {
    ...manifest,
    entry: './plugin.js',
    sdk: `^${hostSdk().version}`,
    config: schema && './schema.json',
  };
  const properties = path.map((key) => `[${JSON.stringify(key)}]`).join('');
  makeFolderSync(folder);
  write('package.json', JSON.stringify({ type: 'module', coterie }));
  write(
    'plugin.js',
    `import * as all from ${JSON.stringify(pathToFileURL(file))};\nexport const plugin = all${properties};\n`,
  );
  if (schema !== undefined) write('schema.json', JSON.stringify(schema));
}

function latestOf(versions: readonly ExportedEngine[]): ExportedEngine {
  const versionOf = ({ manifest }: ExportedEngine): number => manifest.service.wire.max;
  const latest = versions.filter((each) => versionOf(each) === Math.max(...versions.map(versionOf)));
  // A project may keep a copy of an earlier state for its tests.
  const named = latest.filter(({ file, manifest }) => parse(file).name === manifest.name);
  const [chosen, rival] = named.length > 0 ? named : latest;
  if (rival === undefined) return chosen!;
  const { name } = rival.manifest;
  throw new Error(
    `${chosen!.file} and ${rival.file} both define ${name}: delete one, or name the right module after the engine`,
  );
}

function probe(
  files: readonly string[],
  cwd: string,
  signal: AbortSignal,
  spares: Spares,
): Promise<readonly ExportedEngine[]> {
  signal.throwIfAborted();
  const program = fileURLToPath(new URL('./engine-probe-main.js', import.meta.url));
  const stdio = ['inherit', 'inherit', 'inherit', 'ipc'] as const;
  const child = spares.start('probe', { program, args: files, cwd, stdio, modules: [] });
  const kill = (): void => void child.kill('SIGKILL');
  const timer = setTimeout(kill, IMPORT_TIMEOUT_MS);
  signal.addEventListener('abort', kill);
  child.once('close', () => (clearTimeout(timer), signal.removeEventListener('abort', kill)));
  return new Promise((resolve, reject) => {
    child.once('message', (result: ProbeResult) =>
      'failure' in result ? reject(new Error(result.failure)) : resolve(result.engines),
    );
    child.once('error', reject);
    child.once('close', () =>
      reject(
        new Error(`importing ${files.join(', ')} did not finish: keep an engine in a module of its own`),
      ),
    );
  });
}
