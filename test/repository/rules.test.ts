import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ROOT } from '@coterie/test-support';

/** A line of code in a folder of the project, and the rule that it breaks; undefined: none. */
type Case = readonly [folder: string, source: string, rule?: string];

const imports = 'eslint(no-restricted-imports)';
const refused: readonly (readonly [name: string, module: string])[] = [
  ['sdk', '@coterie/totem'],
  ['contract', '@coterie/define'],
  ['contract', '@coterie/sdk'],
  ['define', '@coterie/sdk'],
  ['define', '@coterie/contract/internal'],
  ['define', '../../contract/src/ring.js'],
  ['core', '@coterie/define'],
  ['core', '@coterie/sdk/define'],
  ['engine-cpg', '@coterie/contract'],
  ['totem', '@coterie/core'],
  ['totem', '@coterie/engine-cpg'],
  ['config', '@coterie/core'],
  ['core', '@coterie/cli'],
  ['core', '@coterie/platform'],
  ['platform', '@coterie/core'],
  ['core', '@coterie/engine-quorum/client'],
  ['engine-cpg', '@coterie/core'],
  ['engine-cpg', '@coterie/engine-quorum'],
  ['transport-udp', '@coterie/totem'],
  ['totem', '../../contract/src/ring.js'],
  ['metrics', '@coterie/core'],
  ['metrics', 'node:http'],
  ['engine-cpg', 'http'],
  ['totem', 'node:path'],
  ['cli', '@coterie/totem'],
  ['cli', '@coterie/transport-ib'],
  ['cli', '@coterie/engine-cpg'],
  ['cli', '@coterie/engine-locks/client'],
];
const allowed: readonly (readonly [name: string, module: string])[] = [
  ['define', '@coterie/contract/host'],
  ['totem', '@coterie/contract'],
  ['core', '@coterie/totem'],
  ['core', '@coterie/contract'],
  ['core', 'node:path'],
  ['engine-cpg', '@coterie/sdk'],
  ['engine-cpg', '@coterie/sdk/store'],
  ['cli', '@coterie/core'],
  ['cli', '@coterie/engine-cpg/client'],
  ['engine-cpg', 'node:path'],
];
const impure: readonly (readonly [source: string, rule: string])[] = [
  ["import 'node:dgram';", imports],
  ["import 'fs';", imports],
  ["import 'fs/promises';", imports],
  ["import 'node:test/reporters';", imports],
  ['export const now = new Date();', 'eslint(no-restricted-globals)'],
  ['export const dice = Math.random();', 'eslint(no-restricted-properties)'],
  ['setTimeout(() => {}, 1);', 'eslint(no-restricted-globals)'],
  ['export const start = performance.now();', 'eslint(no-restricted-globals)'],
  ['export const home = process.env;', 'eslint(no-restricted-globals)'],
];
/** A folder of the SDK's sources, what it may import, and what it may not. */
const layers: readonly (readonly [folder: string, allowed: string[], refused: string[]])[] = [
  ['contract/src', ['./ports/a'], ['./client/a', './replication/a', './host', './index']],
  [
    'contract/src/ports',
    ['../codec/a'],
    ['../client/a', '../replication/a', '../history/a', '../transport-parts/a'],
  ],
  ['contract/src/client', ['../ports/a'], ['../replication/a', '../host', '../index']],
  ['contract/src/replication', ['../ports/a'], ['../client/a', '../history/a', '../internal']],
  ['contract/src/portable', ['./a'], ['../ports/a', 'node:fs']],
  ['define/src/ring', ['../client/a', '../handlers/a', '../workers/a'], ['../internal']],
  ['define/src/client', ['../handlers/a', '../wire/a'], ['../ring/a', '../define-engine']],
  ['define/src/workers', ['../handlers/a'], ['../ring/a']],
  ['define/src/handlers', ['../storage/a'], ['../ring/a', '../workers/a', '../client/a']],
  ['define/src/storage', ['../wire/a'], ['../definition/a', '../handlers/a']],
];
const unprivileged = [
  ...['engine-cfg', 'store-leveldb', 'transport-udp', 'ipc-qb', 'metrics', 'http', 'udp-sockets'].map(
    (name) => `packages/${name}/src`,
  ),
  'packages/engine-admin/src/cli',
  'examples/shop/src',
];
const cases: readonly Case[] = [
  ...layers.flatMap(([folder, allowed, refused]) => [
    ...allowed.map((file): Case => [join('packages', folder), `import '${file}.js';`]),
    ...refused.map((file): Case => [join('packages', folder), `import '${file}.js';`, imports]),
  ]),
  ['packages/contract/src/ports', "export type { A } from '../client/a.js';", imports],
  ['packages/contract/src/client', "import '@coterie/sdk/define';", imports],
  ...unprivileged.map((folder): Case => [folder, "import '@coterie/sdk/internal';", imports]),
  ['packages/engine-quorum/src/cli', "import '@coterie/engine-confdb/internal';", imports],
  ['packages/engine-quorum/src/cli', "import '@coterie/engine-confdb/client';"],
  ['packages/engine-history/src/cli', "import '@coterie/cli-kit/internal';", imports],
  ['packages/core/src', "import '@coterie/contract/internal';"],
  ...refused.map(([name, module]): Case => [`packages/${name}/src`, `import '${module}';`, imports]),
  ...allowed.map(([name, module]): Case => [`packages/${name}/src`, `import '${module}';`]),
  ...['totem', 'config', 'core'].flatMap((name) =>
    impure.map(([source, rule]): Case => [`packages/${name}/src`, source, rule]),
  ),
  ['examples/shop/src', "import '@coterie/engine-cpg';", imports],
  ['examples/shop/src', "import '@coterie/engine-cpg/client';"],
  ['packages/core/src/adapters', "import 'node:fs';"],
  ['packages/core/src/adapters', "import '@coterie/platform';"],
  ['scripts/docs', "import '../../packaging/manual/a.mjs';", imports],
  ['packaging/manual', "import '../../scripts/docs/a.mjs';"],
  ['test/e2e', "import '../interop/a.js';", imports],
  ['test/e2e', "export type { A } from '../support/a.js';", imports],
  ['test/e2e/author', "import '../../faults/a.js';", imports],
  ['test/support/cluster', "import '../../e2e/a.js';", imports],
  ['test/survival/processes', "import '../simulation/a.js';"],
  ['test/simulation/service', "import '../../survival/a.js';", imports],
  ['test/interop', 'export const deadline = Date.now() + 1000;', 'eslint(no-restricted-properties)'],
  ['packages/contract/src', 'const work = async () => {}; work();', 'typescript(no-floating-promises)'],
  ['packages/contract/src', 'export const ids = [10, 9].sort();', 'typescript(require-array-sort-compare)'],
  ['packages/contract/src', 'export const all: any = 1;', 'typescript(no-explicit-any)'],
];

const cycles = [
  ['engine-cpg', 'import'],
  ['totem', 'import'],
  ['core', 'import type'],
  ['cli', 'import type'],
] as const;

describe('Lint', function () {
  this.timeout(120_000);
  let folder: string;
  const found = new Map<string, string[]>();
  const fileOf = (index: number): string => `${cases[index]![0]}/case-${index}.ts`;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-lint-'));
    cpSync(join(ROOT, 'lint.config.js'), join(folder, 'lint.config.js'));
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
    for (const name of readdirSync(join(ROOT, 'packages')))
      mkdirSync(join(folder, 'packages', name, 'src'), { recursive: true });
    mkdirSync(join(folder, 'test/faults'), { recursive: true });
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    const compilerOptions = { strict: true, module: 'nodenext', types: ['node'] };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
    cases.forEach(([, source], index) => {
      const path = join(folder, fileOf(index));
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, `${source}\n`);
    });
    for (const [name, form] of cycles) {
      const write = (file: string, other: string) =>
        writeFileSync(
          join(folder, 'packages', name, 'src', `${file}.ts`),
          `${form} { ${other} } from './${other}.js';\nexport class ${file} { other?: ${other}; }\n`,
        );
      write('Hen', 'Egg');
      write('Egg', 'Hen');
    }
    const program = join(ROOT, 'node_modules/oxlint/bin/oxlint');
    const args = [program, '-c', 'lint.config.js', '--format', 'json'];
    const { stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
    const { diagnostics } = JSON.parse(stdout) as { diagnostics: { code: string; filename: string }[] };
    for (const { code, filename } of diagnostics) found.set(filename, [...(found.get(filename) ?? []), code]);
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  for (const [name, form] of cycles) {
    it(`refuses in ${name} a cycle of "${form}"`, () => {
      assert.deepEqual(found.get(`packages/${name}/src/Hen.ts`), ['import(no-cycle)']);
    });
  }

  cases.forEach(([where, source, rule], index) => {
    it(`${rule === undefined ? 'allows' : 'refuses'} in ${where}: ${source}`, () => {
      assert.deepEqual(found.get(fileOf(index)) ?? [], rule === undefined ? [] : [rule]);
    });
  });
});
