import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, temporaryFolder } from '../index.js';
import { listings, type Listing } from './manual.js';

const UPGRADE = 'docs/operating/upgrading.md';

/** The tutorial and the page on frameworks have projects of their own, and the files in test/ belong to generated projects. */
export const projectFiles: readonly Listing[] = listings.filter(
  ({ page, file, language }) =>
    page !== 'docs/start/tutorial.md' &&
    page !== 'docs/building/frameworks.md' &&
    file !== undefined &&
    !file.startsWith('test/') &&
    /^(ts|js|jsonc|diff)$/.test(language) &&
    // This guide generates its own project.
    page !== 'docs/building/operators.md',
);

/** The project of a reader who copies the listings of the manual. */
export class ManualProject {
  readonly folder: string = temporaryFolder('coterie-manual-');
  /** With it, commands find the members of this project alone. */
  readonly env: NodeJS.ProcessEnv = { ...process.env, COTERIE_RUN_DIR: this.path('run') };

  constructor() {
    for (const name of ['src', 'node_modules', 'node_modules/@coterie']) mkdirSync(this.path(name));
    symlinkSync(ROOT, this.path('node_modules/coterie'));
    // The page on plugins has the imports of a generated project.
    for (const name of ['@types', 'express', 'fastify', 'zod', '@coterie/sdk', '@coterie/testkit'])
      symlinkSync(join(ROOT, 'node_modules', name), this.path(`node_modules/${name}`));
    writeFileSync(this.path('package.json'), '{ "type": "module" }');
    for (const listing of projectFiles) if (listing.page !== UPGRADE) this.save(listing);
  }

  path(file: string): string {
    return join(this.folder, file);
  }

  /** Makes the changes of the page on upgrades. */
  upgrade(): void {
    copyFileSync(this.path('src/stock.ts'), this.path('src/earlier.ts'));
    for (const listing of projectFiles) if (listing.page === UPGRADE) this.save(listing);
  }

  compile(...flags: readonly string[]): void {
    this.node(join(ROOT, 'node_modules/typescript/bin/tsc'), ...flags);
  }

  coterie(...args: readonly string[]): string {
    return this.node(join(ROOT, 'bin/coterie.js'), ...args);
  }

  /** Returns the output of a program that has to succeed. */
  node(...args: readonly string[]): string {
    const { status, stdout, stderr } = spawnSync(process.execPath, args, {
      cwd: this.folder,
      env: this.env,
      encoding: 'utf8',
      timeout: 300_000,
    });
    assert.equal(status, 0, stdout + stderr);
    return stdout;
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  private save({ page, file, language, code }: Listing): void {
    const path = this.path(file!);
    // Elsewhere, a second listing of one name would hide the first from the compiler.
    const flag = page === UPGRADE ? 'w' : 'wx';
    writeFileSync(path, language === 'diff' ? patched(readFileSync(path, 'utf8'), code) : code, { flag });
  }
}

function patched(source: string, diff: string): string {
  for (const [, before, after] of diff.matchAll(/^-(.*)\n\+(.*)$/gm)) {
    assert.ok(source.includes(before!), `no such line: ${before}`);
    source = source.replace(before!, after!);
  }
  return source;
}
