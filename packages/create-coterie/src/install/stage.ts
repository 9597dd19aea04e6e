import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { makeFolderSync } from '@coterie/sdk/client';
import { attempt } from '@coterie/sdk/internal';
import { dependenciesOf, pathOf, readPackageJson, textOfJson, withLineEndsOf } from '../package-json.js';
import { WORK } from './commit.js';
import {
  ancestors,
  copyTree,
  hardLink,
  isMountPoint,
  isWithin,
  lstat,
  namesIn,
  remove,
  textOf,
} from './files.js';
import { TARBALL_EXTENSION } from './vendor-tarball.js';
import type { Workspace } from './workspace.js';

/** What a change may write in the folder of a package. */
export const FILES = [
  'package.json',
  'package-lock.json',
  'npm-shrinkwrap.json',
  '.npmrc',
  'pnpm-lock.yaml',
  'pnpm-workspace.yaml',
  'yarn.lock',
  '.yarnrc.yml',
];
export const FOLDERS = ['node_modules', '.yarn'];
/** The files in node_modules in which package managers record paths. */
const RECORDS =
  /\/(\.bin\/[^/]+|\.package-lock\.json|\.modules\.yaml|\.pnpm-workspace-state[^/]*|\.yarn-integrity)$/;
/** The depth of `node_modules/.pnpm/ID/node_modules/@scope/name/node_modules/.bin`, from which pnpm's shims climb. */
const SHIM_DEPTH = 8;

/**
 * A copy of a workspace, in which the package manager can fail without harm. It is inside the workspace, the only place
 * known to be writable and on the same file system. It repeats the workspace's whole path below a prefix, with symlinks
 * to its neighbours, so that a dependency such as `file:../a.tgz` resolves.
 */
export class Stage {
  /** The copy. */
  readonly workspace: Workspace;
  private readonly prefix: string;
  /** The packages of the workspace, and the folders in it that they depend on. */
  private readonly packages: readonly string[];
  /** What the files contained when they were copied. */
  private readonly contents = new Map<string, Buffer | undefined>();
  /** Texts that may have paths to neighbours. */
  private readonly references: string[];

  /** @param added the paths of local packages that the change will add */
  constructor(
    private readonly original: Workspace,
    added: readonly string[],
  ) {
    const { root, project, packages } = original;
    const linked = packages.flatMap((folder) =>
      Object.values(dependenciesOf(readPackageJson(folder))).flatMap((spec) => pathOf(spec, folder) ?? []),
    );
    const inner = [...linked, ...added].filter(
      (path) =>
        isWithin(root, path) &&
        !/(^|\/)node_modules\//.test(relative(root, path)) &&
        lstat(path)?.isDirectory(),
    );
    this.packages = [...new Set([root, ...packages, ...inner])];
    // With this padding, only a path that leaves the prefix climbs as many levels as `relocate` removes.
    const padding =
      SHIM_DEPTH + Math.max(...this.packages.map((folder) => relative(root, folder).split('/').length));
    this.prefix = join(root, WORK, ...Array<string>(padding).fill('_'));
    this.references = [...linked, ...added].map((path) => relative(root, path));
    this.workspace = {
      root: this.of(root),
      project: this.of(project),
      packages: packages.map((path) => this.of(path)),
    };
  }

  fill(): void {
    const { root } = this.original;
    makeFolderSync(dirname(this.of(root)));
    writeFileSync(join(root, WORK, '.gitignore'), '*\n');
    for (const file of this.files()) this.contents.set(file, contentOf(file));
    this.mirror(root, new Set([...this.contents.keys(), ...this.inPackages(FOLDERS)]), false);
    const text = [...this.references, ...this.inPackages(FILES).map(textOf)].join('\n');
    for (const folder of ancestors(root)) {
      const neighbours = namesIn(folder).filter((name) => text.includes(`../${name}`));
      for (const path of neighbours.map((name) => join(folder, name)))
        if (!lstat(this.of(path))) symlinkSync(path, this.of(path));
    }
  }

  /** Node.js looks for a package in all folders above, and would find those that the change removes. */
  hideOldPackages(): void {
    const { root } = this.original;
    const modules = join(root, 'node_modules');
    const names = namesIn(modules).flatMap((name) =>
      name.startsWith('@') ? namesIn(join(modules, name)).map((inner) => `${name}/${inner}`) : name,
    );
    const remaining = [this.of(root), ...ancestors(root)];
    for (const name of names) {
      if (remaining.some((folder) => existsSync(join(folder, 'node_modules', name)))) continue;
      const folder = join(root, WORK, 'node_modules', name);
      const exports = { '.': './not-installed', './*': './not-installed' };
      makeFolderSync(folder);
      writeFileSync(join(folder, 'package.json'), textOfJson({ exports }));
    }
  }

  /** Replaces the paths of the copy in a text by those of the workspace. */
  unstaged(text: string): string {
    return text.replaceAll(this.prefix, '');
  }

  /** Corrects the paths that the package manager has recorded, for the place of the workspace. */
  relocate(): void {
    const climb = `${relative(this.workspace.root, this.original.root)}/`;
    const rewrite = (file: string): void => {
      const text = textOf(file);
      // pnpm writes LF, whatever the file had.
      const original = this.contents.get(this.unstaged(file))?.toString() ?? '';
      const moved = withLineEndsOf(original, this.unstaged(text).replaceAll(climb, ''));
      if (moved !== text) writeFileSync(file, moved);
    };
    const visit = (folder: string): void => {
      for (const entry of readdirSync(folder, { withFileTypes: true })) {
        const path = join(folder, entry.name);
        if (entry.isDirectory()) visit(path);
        else if (entry.isSymbolicLink()) this.retarget(path);
        else if (RECORDS.test(path)) rewrite(path);
      }
    };
    for (const file of this.inPackages(FILES)) rewrite(this.of(file));
    for (const folder of this.inPackages(['node_modules']))
      if (lstat(this.of(folder))) visit(this.of(folder));
  }

  /** The entries to commit, relative to the root. @throws Error if the commit would overwrite another program's edit */
  changes(): string[] {
    const differs = (file: string, now: Buffer | undefined): boolean => {
      const before = this.contents.get(file);
      return before && now ? !before.equals(now) : before !== now;
    };
    const edited = this.files().find((file) => differs(file, contentOf(file)));
    if (edited !== undefined) throw new Error(`another program has changed ${edited} meanwhile`);
    return [
      ...this.inPackages(FOLDERS)
        .filter((path) => lstat(path) ?? lstat(this.of(path)))
        .flatMap((path) => this.replaceable(path)),
      ...this.files().filter((file) => differs(file, contentOf(this.of(file)))),
    ].map((path) => relative(this.original.root, path));
  }

  /** A mount point, such as a container's volume, cannot be renamed. Its entries can. */
  private replaceable(folder: string): string[] {
    if (!lstat(folder)?.isDirectory() || !isMountPoint(folder)) return [folder];
    return [...new Set([...namesIn(folder), ...namesIn(this.of(folder))])].map((name) => join(folder, name));
  }

  private of(path: string): string {
    return resolve(this.prefix, `.${path}`);
  }

  private inPackages(names: readonly string[]): string[] {
    return this.packages.flatMap((folder) => names.map((name) => join(folder, name)));
  }

  private files(): string[] {
    const tarballs = this.inPackages(['vendor']).flatMap((folder) =>
      [...namesIn(folder), ...namesIn(this.of(folder))]
        .filter((name) => TARBALL_EXTENSION.test(name))
        .map((name) => join(folder, name)),
    );
    return [...new Set([...this.inPackages(FILES), ...tarballs])];
  }

  /**
   * Copies what may be written, and links the rest.
   * @param isImported whether the folder is in a package that others may import. Its files get hard links, because the
   * imports behind a symlink would resolve to the old packages.
   */
  private mirror(folder: string, written: ReadonlySet<string>, isImported: boolean): void {
    mkdirSync(this.of(folder), { mode: statSync(folder).mode | 0o700 });
    for (const name of namesIn(folder)) {
      const path = join(folder, name);
      const copy = this.of(path);
      // A running daemon may delete its files.
      const stats = lstat(path);
      if (name === WORK || stats === undefined) continue;
      const isDeep =
        isImported && stats.dev === lstatSync(folder).dev && !['.git', 'node_modules'].includes(name);
      if (written.has(path)) {
        if (existsSync(path)) copyTree(realpathSync(path), copy, (target) => this.references.push(target));
      } else if (this.isAboveWritten(path) || (isDeep && stats.isDirectory()))
        this.mirror(path, written, isImported || this.packages.includes(path));
      else if (!(isDeep && hardLink(path, copy))) symlinkSync(path, copy);
    }
  }

  private isAboveWritten(path: string): boolean {
    if (basename(path) === 'vendor' && this.packages.includes(dirname(path))) return true;
    return this.packages.some((folder) => folder === path || folder.startsWith(`${path}/`));
  }

  private retarget(link: string): void {
    const before = readlinkSync(link);
    const target = this.unstaged(resolve(dirname(link), before));
    const after = isAbsolute(before) ? target : relative(this.unstaged(dirname(link)), target) || '.';
    if (after === before) return;
    remove(link);
    symlinkSync(after, link);
  }
}

function contentOf(file: string): Buffer | undefined {
  return attempt(() => readFileSync(file));
}
