import { execFile, execFileSync } from 'node:child_process';
import { chownSync, lchownSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
/** The user and the group "nobody" of Debian and its relatives. */
const NOBODY = 65_534;

/** A user without privileges, with a home outside of the repository and an empty cache of npm. */
export class User {
  readonly home = mkdtempSync(join(tmpdir(), 'coterie-user-'));
  /** Only root can become somebody else; anybody else has no privileges already. */
  readonly identity = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : {};
  readonly environment: NodeJS.ProcessEnv;

  constructor() {
    this.own(this.home);
    // Settings from an npm that runs these tests are not the user's.
    const foreign = /^(npm_|COTERIE_RUN_DIR$|CI$)/i;
    const rest = Object.entries(process.env).filter(([name]) => !foreign.test(name));
    const registry = execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim();
    this.environment = { ...Object.fromEntries(rest), HOME: this.home, npm_config_registry: registry };
  }

  /** Makes a folder in the user's home. */
  folder(name: string): string {
    const folder = join(this.home, name);
    mkdirSync(folder);
    this.own(folder);
    return folder;
  }

  /** Types commands in a folder, and returns what they print. @throws Error with the output if one fails */
  async type(folder: string, ...commands: readonly string[]): Promise<string> {
    const { stdout } = await run('bash', ['-ec', commands.join('\n')], {
      cwd: folder,
      env: this.environment,
      maxBuffer: 1 << 26,
      ...this.identity,
    });
    return stdout;
  }

  remove(): void {
    rmSync(this.home, { recursive: true, force: true });
  }

  /** Gives a folder to the user, with all that is in it. */
  own(folder: string): void {
    const { uid, gid } = this.identity;
    if (uid === undefined) return;
    chownSync(folder, uid, gid);
    for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' }))
      lchownSync(join(folder, path), uid, gid);
  }
}
