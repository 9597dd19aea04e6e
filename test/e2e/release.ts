import { execFile } from 'node:child_process';
import {
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT, temporaryFolder } from '@coterie/test-support';
import { checkoutKey, copyCheckout } from '@coterie/test-support/projects/checkout';
import { LocalRegistry } from '@coterie/test-support/projects/registry';
import { releases } from '@coterie/test-support/projects/releases';
import { cached, shared } from '@coterie/test-support/projects/shared';

const run = promisify(execFile);
const LERNA = 'scripts/release/lerna';

/** A registry on this machine after `npm version patch` and `npm run release`, the maintainer's clone, and an empty folder. */
export class Release {
  readonly folder = temporaryFolder('coterie-release-');
  readonly empty = join(this.folder, 'empty');
  readonly clone = join(this.folder, 'clone');
  readonly registry = new LocalRegistry(this.folder);

  private constructor() {
    mkdirSync(this.empty);
  }

  /** All test files get copies of one publication. */
  static async publish(): Promise<Release> {
    const lock = readFileSync(join(ROOT, LERNA, 'package-lock.json'), 'utf8');
    const lerna = await shared(cached('lerna', lock), (draft) =>
      run('sh', ['-ec', 'cp "$0"/package*.json .; npm ci --prefix .', join(ROOT, LERNA)], { cwd: draft }),
    );
    const published = await shared(cached('publication', checkoutKey(), ROOT), async (draft) => {
      const first = new Release();
      try {
        await first.publishAll(lerna);
        first.registry.save(join(draft, 'registry.json'));
        await run('tar', ['-cf', join(draft, 'clone.tar'), '--format=posix', '--exclude=.nx', 'clone'], {
          cwd: first.folder,
        });
      } finally {
        first.remove();
      }
    });
    const release = new Release();
    await run('tar', ['-xf', join(published, 'clone.tar')], { cwd: release.folder });
    (await release.registry.start()).load(join(published, 'registry.json'));
    return release;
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
  private async publishAll(lerna: string): Promise<void> {
    const { clone } = this;
    await this.registry.start();
    copyCheckout(clone, 'dist', 'dist-test');
    for (const path of ['.', 'docs/tools']) linkDependencies(join(ROOT, path), join(clone, path));
    linkDependencies(lerna, join(clone, LERNA));
    // Right after a release, the mark is still on the release before it.
    const marked = releases.map((release) => ({ ...release, isPrevious: release === releases.at(-1) }));
    writeFileSync(join(clone, 'test/released/releases.json'), JSON.stringify(marked));
    await this.type(
      clone,
      `git init -q -b main; git config user.name test; git config user.email test@localhost; git config gc.auto 0
      git add -A; git commit -qm Release; npm version patch`,
    );
    await run('npm', ['run', 'release', '--', '--registry', this.registry.url], {
      cwd: clone,
      // lerna does not delete the tarballs that it has made in the temporary folder.
      env: { ...this.environment, NX_DAEMON: 'false', CI: 'true', TMPDIR: this.folder },
      maxBuffer: 1 << 26,
    });
  }
}

/** Shares the installed packages, except the workspaces: their relative links lead to the clone's own. */
function linkDependencies(original: string, copy: string): void {
  const link = (path: string): void => {
    const [from, to] = [join(original, path), join(copy, path)];
    if (lstatSync(from).isSymbolicLink()) return symlinkSync(readlinkSync(from), to);
    if (!/(^|\/)(node_modules|@[^/]+)$/.test(path)) return symlinkSync(from, to);
    mkdirSync(to);
    for (const name of readdirSync(from)) link(join(path, name));
  };
  link('node_modules');
}
