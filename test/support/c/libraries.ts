import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cSource, ROOT } from '../index.js';

/** The libraries as npm delivers them, installed in a folder of their own, and programs that use them. */
export class CLibraries {
  readonly folder = mkdtempSync(join(tmpdir(), 'coterie-c-'));
  private readonly prefix = join(this.folder, 'prefix');
  /** With these variables, compilers and programs find the libraries as if they were installed for all. */
  readonly env = {
    ...process.env,
    CPATH: join(this.prefix, 'include'),
    LIBRARY_PATH: join(this.prefix, 'lib'),
    LD_RUN_PATH: join(this.prefix, 'lib'),
  };

  constructor() {
    const pack = ['pack', '--silent', '--workspace', 'packages/c-client', '--pack-destination', this.folder];
    const tarball = execFileSync('npm', pack, { cwd: ROOT, encoding: 'utf8' }).trim();
    execFileSync('tar', ['xzf', tarball], { cwd: this.folder });
    const options = ['-C', 'package', `PREFIX=${this.prefix}`, 'CFLAGS=-O2 -Werror'];
    execFileSync('make', [...options, 'install'], { cwd: this.folder });
  }

  /** Compiles test/support/c/NAME.c, and returns the path of the program. */
  compile(name: string, ...libraries: string[]): string {
    return this.compileFile(cSource(name), name, ...libraries);
  }

  compileFile(source: string, name: string, ...libraries: string[]): string {
    const target = join(this.folder, name);
    const flags = ['-std=gnu11', '-O1', '-Wall', '-Wextra', '-Werror', '-pthread'];
    // make has compiled the libraries with this compiler, which may have the flags of a sanitizer.
    const [compiler, ...own] = (process.env['CC'] ?? 'gcc').split(' ');
    execFileSync(compiler!, [...own, ...flags, '-o', target, source, ...libraries], { env: this.env });
    return target;
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
