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
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '@coterie/test-support';
import { LocalRegistry } from './registry.js';

const run = promisify(execFile);

/** The files from which a release is made, and the other workspaces. */
const RELEASED = [
  ...['package.json', 'package-lock.json', 'lerna.json', '.gitignore', '.npmrc', 'CHANGELOG.md'],
  ...['scripts', 'templates', 'packages', 'examples', 'docs/tools'],
  // npm version builds everything, to pin the release.
  ...['tsconfig.json', 'tsconfig.base.json', 'src', 'test'],
];

/** All packages of this repository, published by lerna to a registry on this machine, and an empty folder. */
export class Release {
  /** The folder with all files of the release. */
  readonly folder = mkdtempSync(join(tmpdir(), 'coterie-release-'));
  readonly empty = join(this.folder, 'empty');
  readonly clone = join(this.folder, 'clone');
  readonly registry: LocalRegistry;

  private constructor() {
    mkdirSync(this.empty);
    this.registry = new LocalRegistry(npmConfig('registry'));
  }

  /** @param commands what the maintainer types in the clone first */
  static async publish(commands = ''): Promise<Release> {
    const release = new Release();
    try {
      await release.registry.start();
      release.configureNpm();
      await release.publishAll(commands);
      return release;
    } catch (error) {
      release.remove();
      throw error;
    }
  }

  /** The environment of programs that use npm, with the local registry and an empty cache. */
  get environment(): NodeJS.ProcessEnv {
    const { COTERIE_RUN_DIR: _, ...rest } = process.env;
    // Settings from an npm that runs these tests would take precedence over the file.
    const environment = Object.fromEntries(
      Object.entries(rest).filter(([name]) => !/^npm_(config|package|lifecycle)_/i.test(name)),
    );
    return { ...environment, NPM_CONFIG_USERCONFIG: join(this.folder, 'npmrc') };
  }

  /** Runs commands as a user would type them in a folder, and returns their output. @throws Error with the output if one fails */
  async type(folder: string, commands: string): Promise<string> {
    const { stdout } = await run('bash', ['-ec', commands], { cwd: folder, env: this.environment });
    return stdout;
  }

  remove(): void {
    this.registry.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  private configureNpm(): void {
    const { url } = this.registry;
    const lines = [
      `registry=${url}`,
      `${url.replace('http:', '')}:_authToken=anybody`,
      `cache=${join(this.folder, 'cache')}`,
      ...['audit=false', 'fund=false', 'update-notifier=false'],
    ];
    writeFileSync(join(this.folder, 'npmrc'), `${lines.join('\n')}\n`);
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
    const lerna = join(ROOT, 'node_modules/.bin/lerna');
    // The first use installs lerna, which is not to come from the local registry.
    await run(lerna, ['--version'], { cwd: ROOT });
    await run(
      lerna,
      ['publish', 'from-package', '--yes', '--registry', this.registry.url, '--no-verify-access'],
      {
        cwd: clone,
        // lerna does not delete the tarballs that it has made in the temporary folder.
        env: { ...this.environment, NX_DAEMON: 'false', CI: 'true', TMPDIR: this.folder },
        maxBuffer: 1 << 26,
      },
    );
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
  for (const path of ['node_modules', 'docs/tools/node_modules']) link(path);
}

function npmConfig(key: string): string {
  return execFileSync('npm', ['config', 'get', key], {
    cwd: ROOT,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  }).trim();
}
