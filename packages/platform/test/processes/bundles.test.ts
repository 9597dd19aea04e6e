import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload, type SourceMapping } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT, temporaryFolder } from '@coterie/test-support';

const packages = join(ROOT, 'packages');

function output(program: string, ...flags: string[]): string {
  const args = [...flags, '--input-type=module', '-e', program];
  return execFileSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' }).trim();
}

/** The files of a package's bundle, each with its source map. */
function chunksOf(name: string): { file: string; map: SourceMapPayload }[] {
  const folder = join(packages, name, 'dist/bundle');
  const paths = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [];
  return paths
    .filter((path) => path.endsWith('.js.map'))
    .map((path) => ({
      file: join(folder, path.slice(0, -'.map'.length)),
      map: JSON.parse(readFileSync(join(folder, path), 'utf8')) as SourceMapPayload,
    }));
}

/** Counts from 0, as source maps and the inspector do. */
function lineOf(source: string, text: string): number {
  return readFileSync(join(packages, source), 'utf8')
    .split('\n')
    .findIndex((line) => line.includes(text));
}

describe('The bundles of the packages', function () {
  this.timeout(120_000);
  const failure = `import { defineEngine } from 'coterie/sdk/define';
    try { defineEngine({}); } catch ({ stack }) { console.log(stack); }`;

  it('export what the modules export, with the same names of classes and functions', () => {
    const entries = readdirSync(packages).flatMap((name) => {
      const json = readFileSync(join(packages, name, 'package.json'), 'utf8');
      const named = json.match(/(?<="\.\/)dist\/bundle\/[^"]+\.js/g) ?? [];
      const commands = chunksOf(name).flatMap(({ file }) => (file.includes('/commands/') ? file : []));
      return [...named.map((path) => join(packages, name, path)), ...commands];
    });
    assert.ok(entries.length > 100);
    const program = `for (const entry of ${JSON.stringify(entries)})
      for (const [name, value] of Object.entries(await import(entry)))
        console.log(name, typeof value === 'function' ? value.name : typeof value);`;
    assert.equal(
      output(program),
      output(program.replaceAll('/dist/bundle/', '/dist/'), '-C', 'coterie-modules'),
    );
  });

  it("have each of Coterie's modules once, except the constants that the HTTP client shares with its server", () => {
    const sources = readdirSync(packages)
      .flatMap(chunksOf)
      .flatMap(({ file, map }) => map.sources.map((source) => join(file, '..', source)))
      .filter((source) => source.startsWith(packages) && !source.includes('/node_modules/'));
    const twice = sources.filter((source, at) => sources.indexOf(source) < at);
    assert.deepEqual(twice, [join(packages, 'http/src/client/protocol.ts')]);
  });

  it('give the same instance by each name, and to CommonJS', () => {
    const program = `const require = process.getBuiltinModule('node:module').createRequire(process.cwd() + '/');
      const classes = [];
      for (const name of ['coterie', 'coterie/sdk', '@coterie/sdk', '@coterie/contract'])
        classes.push(require(name).CoterieError, (await import(name)).CoterieError);
      console.log([...new Set(classes)].map(({ name }) => name).join());`;
    assert.equal(output(program), 'CoterieError');
  });

  it('have an HTTP client that imports nothing, for pages', () => {
    const client = new URL(output("console.log(import.meta.resolve('@coterie/http/client'))"));
    assert.doesNotMatch(readFileSync(client, 'utf8'), /^(import|export .* from)\b|getBuiltinModule/m);
  });

  it("share metadata with a program's own reflect-metadata, whichever is loaded first", () => {
    const names = ['reflect-metadata', 'coterie/sdk'];
    for (const [first, second] of [names, names.toReversed()]) {
      const program = `await import('${first}');
        class Service {}
        Reflect.defineMetadata('key', 'kept', Service);
        await import('${second}');
        console.log(Reflect.getMetadata('key', Service));`;
      assert.equal(output(program), 'kept');
    }
  });

  it('have the licences of the libraries in them', () => {
    const text = readFileSync(join(packages, 'define/dist/bundle/third-party-licenses.txt'), 'utf8');
    assert.ok(text.includes(readFileSync(join(ROOT, 'node_modules/devalue/LICENSE'), 'utf8')));
  });

  it('name the function and the package in a stack trace', () => {
    assert.match(output(failure), /at defineEngine \(.*\/define\/dist\/bundle\//);
  });

  it('name the line of the TypeScript source with --enable-source-maps', () => {
    const line = lineOf('define/src/define-engine.ts', ' = versionOf(') + 1;
    assert.match(
      output(failure, '--enable-source-maps'),
      new RegExp(`/define/src/define-engine\\.ts:${line}:`),
    );
  });

  // c8 matches `include` with the URLs of a bundle's sources, and counts a source that does not match as covered.
  it('show code that has not run in the coverage of its source', () => {
    const folder = temporaryFolder('coterie-coverage-');
    const c8 = ['node_modules/c8/bin/c8.js', '-r', 'json-summary', '-o', folder, '--temp-directory', folder];
    execFileSync(process.execPath, [...c8, process.execPath, 'dist/sdk/index.js'], { cwd: ROOT });
    const summary = JSON.parse(readFileSync(join(folder, 'coverage-summary.json'), 'utf8')) as Record<
      string,
      { lines: { pct: number } }
    >;
    assert.ok(summary[join(packages, 'contract/src/system/make-folder.ts')]!.lines.pct < 50);
  });

  it('pause at a breakpoint in the TypeScript source, and show its variables', () => {
    // The build rewrites the imports of this module, so its position passes through three maps.
    const source = 'contract/src/system/make-folder.ts';
    const wanted = lineOf(source, 'function makeFolderSync(') + 1;
    const isSource = (path = ''): boolean => path.endsWith('/make-folder.ts');
    const { file, map } = chunksOf('contract').find((chunk) => chunk.map.sources.some(isSource))!;
    // The maps have no text of the sources, so a debugger follows the path.
    assert.equal(join(file, '..', map.sources.find(isSource)!), join(packages, source));
    const positions = new SourceMap(map);
    const lineNumber = readFileSync(file, 'utf8')
      .split('\n')
      .findIndex(({ length }, line) => {
        const { originalSource, originalLine } = positions.findEntry(line, length) as SourceMapping;
        return isSource(originalSource) && originalLine === wanted;
      });
    const program = `const session = new (await import('node:inspector')).Session();
      session.connect();
      session.post('Debugger.enable');
      session.post('Debugger.setBreakpointByUrl', ${JSON.stringify({ url: pathToFileURL(file), lineNumber })});
      session.on('Debugger.paused', ({ params: { callFrames: [{ callFrameId, functionName }] } }) =>
        session.post('Debugger.evaluateOnCallFrame', { callFrameId, expression: 'path' }, (_, { result }) =>
          console.log(functionName, result.value)));
      (await import('@coterie/sdk/internal')).makeFolderSync('packages');`;
    assert.equal(output(program), 'makeFolderSync packages');
  });
});
