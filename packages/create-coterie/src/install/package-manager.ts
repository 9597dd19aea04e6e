import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { isAbsolute, join, relative, resolve } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { attempt } from '@coterie/sdk/internal';
import satisfies from 'semver/functions/satisfies.js';
import '../errors.js';
import { dependenciesOf, readPackageJson } from '../package-json.js';
import { textOf } from './files.js';
import { GENERATED, PNPM_SETTINGS, PREBUILT } from './pnpm-settings.js';
import { yamlLibrary } from './yaml.js';
import { workspaceOf, type Workspace } from './workspace.js';
import { addThroughRoot, unlist } from './yarn-classic.js';

export type Verb = 'install' | 'add' | 'remove';
type Name = 'npm' | 'pnpm' | 'yarn';

/** A package manager's flags and settings. Yarn has other ones from version 2 on, which is "berry". */
type Dialect = Name | 'berry';

const FILES: readonly (readonly [file: string, manager: Name])[] = [
  ['pnpm-lock.yaml', 'pnpm'],
  ['yarn.lock', 'yarn'],
  ['package-lock.json', 'npm'],
  ['pnpm-workspace.yaml', 'pnpm'],
  ['.yarnrc.yml', 'yarn'],
];

const IGNORE_SCRIPTS: Readonly<Record<Dialect, string>> = {
  npm: '--ignore-scripts',
  pnpm: '--config.ignore-scripts=true',
  yarn: '--ignore-scripts',
  berry: '--mode=skip-build',
};

const WITHOUT_PNP: Readonly<Partial<Record<Dialect, string>>> = {
  pnpm: 'remove the setting "node-linker=pnp"',
  yarn: 'remove "installConfig.pnp" from package.json',
  berry: 'set "nodeLinker: node-modules" in .yarnrc.yml',
};

export interface RunOptions {
  readonly ignoreScripts?: boolean | undefined;
  /** The descriptor of `lockFolder`, which the package manager inherits. */
  readonly lock: number;
}

/** The package manager that a workspace names in `packageManager`, or whose files it has. */
export class PackageManager {
  readonly name: Name;
  private version: string | undefined;
  /** What npm has written to standard error. */
  private warnings = '';

  constructor(private readonly root: string) {
    const named = /^(npm|pnpm|yarn)@/.exec(attempt(() => readPackageJson(root).packageManager) ?? '');
    const isChosen = (file: string): boolean =>
      this.has(file) && !(file === PNPM_SETTINGS && textOf(join(root, file)).includes(GENERATED));
    this.name = (named?.[1] as Name | undefined) ?? FILES.find(([file]) => isChosen(file))?.[1] ?? 'npm';
  }

  get dialect(): Dialect {
    return this.name === 'yarn' && this.hasVersion('>=2') ? 'berry' : this.name;
  }

  hasVersion(range: string): boolean {
    this.version ??= this.ask('--version');
    return satisfies(this.version, range, { includePrerelease: true });
  }

  /** @throws CoterieError COTERIE_E_PROJECT */
  refusePlugAndPlay(): void {
    const remedy = WITHOUT_PNP[this.dialect];
    const isUsed =
      this.dialect === 'berry'
        ? this.ask('config', 'get', 'nodeLinker') === 'pnp'
        : this.has('.pnp.js') || this.has('.pnp.cjs');
    if (remedy === undefined || !isUsed) return;
    const message = `${this.root} uses Plug'n'Play, but plugins have to be in node_modules: ${remedy}, and run "${this.name} install"`;
    throw new CoterieError('COTERIE_E_PROJECT', message);
  }

  /** @throws CoterieError COTERIE_E_INSTALL */
  run(workspace: Workspace, verb: Verb, args: readonly string[], options: RunOptions): void {
    const { root, project } = workspace;
    if (verb !== 'install' && (this.dialect !== 'yarn' || root === project))
      return this.spawn(project, verb, args, options);
    if (verb === 'add')
      addThroughRoot(workspace, args, (rebased) => this.spawn(root, verb, rebased, options));
    else unlist(project, (name) => args.includes(name));
    this.spawn(root, 'install', [], options);
  }

  /** The commands that approve install scripts need the packages, which are gone after a failed change. */
  adviceOnBlockedScripts({ root, project }: Workspace): string {
    const isNpm = this.name === 'npm';
    const state: unknown = yamlLibrary().parse(textOf(join(root, 'node_modules/.modules.yaml')));
    const ids = isNpm
      ? this.warnings.split('scripts blocked')[1]?.match(/(?<=install-scripts {3})\S+/g)
      : (state as { ignoredBuilds?: string[] } | null)?.ignoredBuilds;
    const specs = dependenciesOf(readPackageJson(project));
    // The approvals stand in the root of a workspace, and their paths start there.
    const fromRoot = (spec: string): string => {
      const path = spec.slice('file:'.length);
      return root === project || isAbsolute(path) ? spec : `file:${relative(root, resolve(project, path))}`;
    };
    // A name approves only a package from a registry.
    const keys = (ids ?? [])
      .map((id) => id.replace(/\(.*|(?<=.)@\d.*/, ''))
      .map((name) => (specs[name]?.startsWith('file:') ? fromRoot(specs[name]) : name))
      .filter((key) => key !== PREBUILT);
    if (keys.length === 0) return '';
    const file = root === project ? 'package.json' : "the package.json of the workspace's root";
    const place = isNpm ? `"allowScripts" in ${file}` : `"allowBuilds" in ${PNPM_SETTINGS}`;
    return ` ${this.name} has blocked install scripts. If you trust them, add ${keys.map((key) => `"${key}": true`).join(', ')} to ${place}, and try again.`;
  }

  private spawn(
    folder: string,
    verb: Verb,
    args: readonly string[],
    { ignoreScripts, lock }: RunOptions,
  ): void {
    const isNpm = this.name === 'npm';
    const command = isNpm && verb === 'add' ? 'install' : verb;
    const flags = [...this.flags(verb), ...(ignoreScripts ? [IGNORE_SCRIPTS[this.dialect]] : [])];
    const { status, error, output } = spawnSync(this.name, [command, ...flags, ...args], {
      cwd: folder,
      env: { ...process.env, PWD: folder, YARN_ENABLE_IMMUTABLE_INSTALLS: 'false' },
      stdio: ['inherit', 'inherit', isNpm ? 'pipe' : 'inherit', lock],
      encoding: 'utf8',
      maxBuffer: Infinity,
    });
    const warnings = (this.warnings = output?.[2] ?? '');
    process.stderr.write(warnings);
    const reason = error?.message ?? reasonIn(warnings, status);
    if (status === 0 && reason === undefined) return;
    const message = `"${this.name} ${command}" has failed in ${folder}${reason ? `: ${reason}` : ''}`;
    throw new CoterieError('COTERIE_E_INSTALL', message);
  }

  private flags(verb: Verb): string[] {
    switch (this.dialect) {
      case 'npm':
        // An audit would send the names of all packages to the registry.
        return ['--no-audit', '--loglevel=warn'];
      case 'pnpm':
        return [
          this.has(PNPM_SETTINGS) || this.hasVersion('>=11')
            ? '--config.ignore-workspace-root-check=true'
            : '--ignore-workspace',
          ...(verb === 'install' ? ['--no-frozen-lockfile'] : []),
        ];
      case 'yarn':
        return verb === 'install' ? [] : ['--ignore-workspace-root-check'];
      case 'berry':
        return [];
    }
  }

  private has(file: string): boolean {
    return existsSync(join(this.root, file));
  }

  private ask(...args: string[]): string {
    const { status, error, stdout, stderr } = spawnSync(this.name, args, {
      cwd: this.root,
      encoding: 'utf8',
    });
    if (status === 0) return stdout.trim();
    const reason = error?.message ?? (stdout + stderr).trim();
    throw new CoterieError(
      'COTERIE_E_INSTALL',
      `"${this.name} ${args.join(' ')}" has failed in ${this.root}: ${reason}`,
    );
  }
}

/** The command that installs a project's dependencies in place, and the folder in which it has to run. */
export function installCommand(project: string): { root: string; command: readonly string[] } {
  const { root } = workspaceOf(project);
  const manager = new PackageManager(root);
  return {
    root,
    command: [manager.name, 'install', ...(manager.name === 'npm' ? ['--no-audit', '--no-fund'] : [])],
  };
}

function reasonIn(warnings: string, status: number | null): string | undefined {
  // npm only warns of a file that it could not unpack, and exits with 0.
  const unwritten = /TAR_ENTRY_ERROR (ENOSPC|EDQUOT|EIO|EFBIG)/.exec(warnings)?.[1];
  if (unwritten !== undefined) return `it could not write all files (${unwritten})`;
  const [, name, path] = /tarball data for (\S+)@file:(\S+) [^]*ENOENT/.exec(warnings) ?? [];
  if (status !== 0 && name !== undefined)
    return `${name} is not at ${path}. If a plugin depends on that path, add that plugin as a tarball from "npm pack"`;
  return status !== 0 && warnings.includes('ERR_INVALID_URL')
    ? 'a package probably needs one of @coterie that this project lacks, or has in another version'
    : undefined;
}
