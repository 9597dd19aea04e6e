/*
 * A spare process of `spares.ts` loads this module before its program (`node --import`). It imports Coterie's own
 * modules, reports their files, and waits. It must not touch the project, because Node.js caches what it has read,
 * including each package.json. For the same reason, it imports no other package before a daemon's record has begun.
 */
import { closeSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { SPARE_VARIABLE, stampOf, type SpareOrder, type Stamps } from './spare-protocol.js';

// The program's own processes and threads must not become spares.
process.execArgv.splice(process.execArgv.indexOf(import.meta.url) - 1, 2);
const given = process.env[SPARE_VARIABLE];
delete process.env[SPARE_VARIABLE];
if (given !== undefined) await wait(JSON.parse(given) as SpareOrder);

async function wait(order: SpareOrder): Promise<void> {
  const { channel, cwd } = order;
  try {
    await preload(order);
    writeFileSync(channel, `${JSON.stringify(stampsOf(await loadedFiles()))}\n`);
    // The channel ends without a word if `coterie dev` has ended.
    if (readFileSync(channel).length === 0) process.exit();
  } catch {
    // A fresh process takes this one's place, and reports the error if it has the same.
    process.exit();
  }
  closeSync(channel);
  // The folder may have been replaced meanwhile.
  process.chdir(cwd);
}

async function preload({ program, modules, isDaemon }: SpareOrder): Promise<void> {
  const load = <T>(file: string): Promise<T> => import(pathToFileURL(file).href) as Promise<T>;
  const resolve = (name: string, from = program): string => createRequire(from).resolve(name);
  if (isDaemon) (await load<{ recordModules(): void }>(resolve('@coterie/platform/modules'))).recordModules();
  const sdk = resolve('@coterie/sdk/define');
  for (const file of [...modules, sdk]) await load(file);
  // The first JSON Schema loads its compiler, which is slow. A project with release 0.1.11 fails here, as it should,
  // because its daemon would begin a second record.
  const define = await load<{ compileSchema(schema: object): unknown }>(
    resolve('@coterie/define/internal', sdk),
  );
  define.compileSchema({ type: 'string' });
}

/** Only the inspector lists the ES modules of a process, and only `require` lists its JSON files and addons. */
async function loadedFiles(): Promise<string[]> {
  const files = [process.execPath, ...Object.keys(createRequire(import.meta.url).cache)];
  const session = new (await import('node:inspector')).Session();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params: { url } }) => {
    if (url.startsWith('file:')) files.push(fileURLToPath(url));
  });
  session.post('Debugger.enable');
  session.disconnect();
  return files;
}

/** Adds what decides how a file is loaded, and which package an import finds. @throws Error if a file is too new */
function stampsOf(files: readonly string[]): Stamps {
  const paths = new Set(files);
  for (const start of new Set(files.map((file) => dirname(file)))) {
    let hasPackage = false;
    for (let folder = start, below = ''; folder !== below; [below, folder] = [folder, dirname(folder)]) {
      paths.add(join(folder, 'node_modules')).add(join(folder, 'node_modules/@coterie'));
      if (hasPackage) continue;
      paths.add(join(folder, 'package.json'));
      hasPackage = existsSync(join(folder, 'package.json'));
    }
  }
  const stamps = Array.from(paths, (path) => [path, stampOf(path)] as const);
  // This process may have read the earlier content of a file that has changed since it began.
  if (stamps.some(([, stamp]) => parseFloat(stamp) >= performance.timeOrigin))
    throw new Error('files are changing');
  return stamps;
}
