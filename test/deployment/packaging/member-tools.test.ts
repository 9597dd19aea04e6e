import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describeWith, freeUdpPorts, prebuilds } from '@coterie/test-support';
import { joining, LEAD, MemberProject } from '@coterie/test-support/members/member-program';

/** The packages with the programs themselves, which need no install script. */
const ARCH = process.arch === 'x64' ? 'x64' : 'aarch64';
const ESBUILD = `@esbuild/linux-${process.arch}`;
const BUN = `@oven/bun-linux-${ARCH}`;

describeWith([prebuilds], 'A program with a member, and other tools', function () {
  this.timeout(300_000);
  let tools: string;
  let app: MemberProject;

  before(async () => {
    tools = mkdtempSync(join(tmpdir(), 'coterie-tools-'));
    const quiet = ['--no-audit', '--no-fund', '--ignore-scripts', '--prefer-offline'];
    await promisify(execFile)('npm', [
      'install',
      '--prefix',
      tools,
      ...quiet,
      `${ESBUILD}@0.28`,
      `${BUN}@1.5`,
    ]);
  });
  after(() => rmSync(tools, { recursive: true }));
  beforeEach(() => void (app = new MemberProject()));
  afterEach(() => app.remove());

  /** Writes a program that is one of so many members, and leads if it can. */
  async function write(count: number): Promise<void> {
    const members = (await freeUdpPorts(count)).map((port) => `localhost:${port}`);
    const imports =
      "import { LocksClient } from '@coterie/engine-locks/client'; import { join } from '@coterie/member';";
    const code = `${imports} void (async () => { ${joining({ members })}console.log('joined');${LEAD} })();`;
    writeFileSync(join(app.folder, 'app.mjs'), code);
  }

  for (const [format, file] of [
    ['esm', 'out/app.mjs'],
    ['cjs', 'out/app.cjs'],
  ] as const) {
    it(`names the flags that esbuild needs, and works with them (${format})`, async () => {
      await write(1);
      const bundle = async (...flags: readonly string[]): Promise<void> => {
        const options = ['--bundle', '--platform=node', `--format=${format}`, `--outfile=${file}`, ...flags];
        const esbuild = app.run(join(tools, 'node_modules', ESBUILD, 'bin/esbuild'), 'app.mjs', ...options);
        assert.equal(await esbuild.ended(), 0, esbuild.said);
      };
      await bundle();
      const refused = app.run(process.execPath, file);
      assert.equal(await refused.ended(), 1);
      const [flags] = refused.all(/^CoterieError: .* esbuild: ([^;]+);/gm);
      assert.ok(flags, refused.said);
      assert.match(refused.said, /SvelteKit bundles devDependencies/);
      await bundle(...flags.split(' '));
      await app.run(process.execPath, file).says(/^leads$/m);
    });
  }

  it('runs in Bun, in one ring with Node.js', async () => {
    await write(2);
    const bun = app.run(join(tools, 'node_modules', BUN, 'bin/bun'), 'app.mjs');
    await bun.says(/^joined$/m);
    const node = app.run(process.execPath, 'app.mjs');
    await app.until(() => bun.leads || node.leads, 'a leader');
    assert.match(bun.said, /COTERIE_W_NATIVE_PART: .* Bun/);
    bun.child.kill('SIGTERM');
    assert.equal(await bun.ended(), 'SIGTERM');
  });
});
