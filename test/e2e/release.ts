import { execFile, execFileSync } from 'node:child_process';
import {
  cpSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '@coterie/test-support';
import { LocalRegistry } from '@coterie/test-support/projects/registry';

const run = promisify(execFile);

/** The files from which a release is made, and the other workspaces. */
const RELEASED = [
  ...['package.json', 'package-lock.json', 'lerna.json', '.gitignore', '.npmrc', 'CHANGELOG.md'],
  ...['scripts', 'templates', 'packages', 'examples', 'docs', 'bin', 'packaging', 'bench/README.md'],
  ...['README.md', 'LICENSE', 'CONTRIBUTING.md', 'SECURITY.md'],
  // npm version builds everything, to pin the release.
  ...['tsconfig.json', 'tsconfig.base.json', 'src', 'test'],
];

/** All packages of this repository, published by `npm run release` to a registry on this machine, and an empty folder. */
export class Release {
  /** The folder with all files of the release. */
  readonly folder = mkdtempSync(join(tmpdir(), 'coterie-release-'));
  readonly empty = join(this.folder, 'empty');
  readonly clone = join(this.folder, 'clone');
  readonly registry: LocalRegistry;

  private constructor() {
    mkdirSync(this.empty);
    this.registry = new LocalRegistry(this.folder);
  }

  /** @param commands what the maintainer types in the clone first */
  static async publish(commands = ''): Promise<Release> {
    const release = new Release();
    try {
      await release.registry.start();
      await release.publishAll(commands);
      return release;
    } catch (error) {
      release.remove();
      throw error;
    }
  }

  get environment(): NodeJS.ProcessEnv {
    return this.registry.environment;
  }

  type(folder: string, commands: string): Promise<string> {
    return this.registry.type(folder, commands);
  }

  remove(): void {
    this.registry.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Publishes from a new clone, because lerna refuses a folder with changes. */
  private async publishAll(commands: string): Promise<void> {
    const { clone } = this;
    for (const path of RELEASED) {
      cpSync(join(ROOT, path), join(clone, path), {
        recursive: true,
        filter: (source) => !/\/(node_modules|dist-test|(?<!scripts\/)build)$/.test(source),
      });
    }
    // The first use installs lerna, which is not to come from the local registry.
    await run(join(ROOT, 'node_modules/.bin/lerna'), ['--version'], { cwd: ROOT });
    linkDependencies(clone);
    for (const args of [
      ['init', '-q', '-b', 'main'],
      ['config', 'user.name', 'test'],
      ['config', 'user.email', 'test@localhost'],
      ['add', '-A'],
      ['commit', '-qm', 'Release'],
    ])
      execFileSync('git', args, { cwd: clone });
    await this.type(clone, commands);
    await run('npm', ['run', 'release', '--', '--registry', this.registry.url], {
      cwd: clone,
      // lerna does not delete the tarballs that it has made in the temporary folder.
      env: { ...this.environment, NX_DAEMON: 'false', CI: 'true', TMPDIR: this.folder },
      maxBuffer: 1 << 26,
    });
  }
}

/** Shares the installed packages, except the workspaces: their relative links lead to the clone's own. */
function linkDependencies(clone: string): void {
  const link = (path: string): void => {
    const [from, to] = [join(ROOT, path), join(clone, path)];
    if (lstatSync(from).isSymbolicLink()) return symlinkSync(readlinkSync(from), to);
    if (!/(^|\/)(node_modules|@[^/]+)$/.test(path)) return symlinkSync(from, to);
    mkdirSync(to);
    for (const name of readdirSync(from)) link(join(path, name));
  };
  for (const path of ['node_modules', 'docs/tools/node_modules', 'scripts/release/lerna/node_modules'])
    link(path);
}
