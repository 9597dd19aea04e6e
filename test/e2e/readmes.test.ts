import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeWith, program, ROOT, untilNone } from '@coterie/test-support';
import { withRing } from '@coterie/test-support/cluster/with-ring';

const PATIENCE = 30_000;

interface Example {
  readonly prints: readonly RegExp[];
  /** Whether the program ends by itself, with exit code 0. */
  readonly ends: boolean;
}

/** The programs on the page of each engine, in the order of the page. */
const examples: Record<string, readonly Example[]> = {
  'engine-confdb': [
    {
      prints: [
        /^node \{ type: 6, value: 1 \}$/m,
        /^visitors 42$/m,
        /^add visitors\nmodify visitors\ndelete visitors\n/m,
      ],
      ends: true,
    },
  ],
  'engine-history': [{ prints: [/^1 \{"at":\d+,/m], ends: true }],
  'engine-sam': [{ prints: [/^instance 1 /m], ends: true }],
};

/** Returns the code blocks on the page of an engine. programs.test.ts runs those that begin with a file name. */
function blocksOf(name: string): string[] {
  const page = readFileSync(join(ROOT, 'docs/reference', `${name}.md`), 'utf8');
  return Array.from(page.matchAll(/^```ts\n(?!\/\/ )([^]*?)^```$/gm), ([, code]) => code!);
}

describeWith([program('setpriv')], 'the examples on the pages of the engines', function () {
  this.timeout(120_000);
  let folder: string;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-readmes-'));
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(ROOT, join(folder, 'node_modules/coterie'));
    for (const name of ['@types', 'typescript'])
      symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name));
    for (const name of Object.keys(examples))
      blocksOf(name).forEach((code, i) => writeFileSync(join(folder, `${name}-${i}.ts`), code));
    const compilerOptions = {
      target: 'ES2022',
      lib: ['ES2023', 'ESNext.Disposable'],
      module: 'NodeNext',
      strict: true,
      types: ['node'],
      skipLibCheck: true,
    };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.ts'] }));
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module' }));
    execFileSync(process.execPath, ['node_modules/typescript/bin/tsc'], { cwd: folder, stdio: 'inherit' });
  });

  after(() => {
    rmSync(folder, { recursive: true, force: true });
  });

  it('print what the pages promise', async () => {
    await withRing({ nodes: 1 }, async (cluster) => {
      const { runDir } = cluster.node(1);
      for (const [name, programs] of Object.entries(examples)) {
        assert.equal(blocksOf(name).length, programs.length, name);
        for (const [i, example] of programs.entries())
          await mustDo(join(folder, `${name}-${i}.js`), runDir, example);
      }
    });
  });
});

async function mustDo(file: string, runDir: string, { prints, ends }: Example): Promise<void> {
  const child = spawn(process.execPath, [file], {
    env: { ...process.env, COTERIE_RUN_DIR: runDir },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let text = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (text += chunk.toString()));
  try {
    await untilNone(
      () => {
        if (child.exitCode !== null && child.exitCode !== 0) throw new Error(`${file} failed: ${text}`);
        const missing = prints.find((line) => !line.test(text));
        if (missing !== undefined) return `no ${String(missing)} in ${text}`;
        return ends && child.exitCode === null ? 'it still runs' : undefined;
      },
      `what ${file} prints`,
      PATIENCE,
    );
  } finally {
    child.kill('SIGKILL');
  }
}
