import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPlugins } from '@coterie/core';
import { ROOT, temporaryFolder } from '@coterie/test-support';
import { LocalRegistry } from '@coterie/test-support/projects/registry';
import { cached, sharedSync, THIS_WEEK } from '@coterie/test-support/projects/shared';

export const COTERIE = `node ${join(ROOT, 'packages/cli/bin/coterie.js')}`;

/** The oldest supported and the latest version of each. Debian 12 and 13 have npm 9.2.0. */
export const MANAGERS = {
  'npm 9.2': { spec: 'npm@9.2.0', name: 'npm', frozen: 'npm ci --no-audit' },
  'npm 12': { spec: 'npm@12', name: 'npm', frozen: 'npm ci --no-audit' },
  'pnpm 10': { spec: 'pnpm@10', name: 'pnpm', frozen: 'pnpm install --frozen-lockfile' },
  'pnpm 12': { spec: 'pnpm@12', name: 'pnpm', frozen: 'pnpm install --frozen-lockfile' },
  'yarn 1': { spec: 'yarn@1', name: 'yarn', frozen: 'yarn install --frozen-lockfile' },
  'yarn 4': { spec: '@yarnpkg/cli-dist@4', name: 'yarn', frozen: 'yarn install --immutable' },
} as const;
export type Manager = keyof typeof MANAGERS;

const SDK = { '@coterie/sdk': '^0.1.0' };

/** For `node --import`: kills the command after the first call that matches $KILL_AT. */
const KILL = `import child from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
process.env.COMMAND_PID ??= process.pid;
for (const [module, name] of [[fs, 'copyFileSync'], [fs, 'symlinkSync'], [fs, 'renameSync'], [child, 'spawnSync']]) {
  const original = module[name];
  module[name] = (...args) => {
    const result = original(...args);
    if (new RegExp(process.env.KILL_AT).test([name, ...args].join(' '))) process.kill(process.pid, 'SIGKILL');
    return result;
  };
}
syncBuiltinESMExports();`;

/** A registry on loopback with small plugins, and the real package managers, which share their caches among tests. */
export class PluginRegistry {
  readonly folder = temporaryFolder('coterie-plugins-');
  private readonly registry = new LocalRegistry(this.folder);

  /** The names of Coterie that a package manager has asked for. */
  get ownRequests(): string[] {
    return this.requestsFor('coterie');
  }

  requestsFor(word: string): string[] {
    return [...this.registry.requested].filter((name) => name.includes(word));
  }

  async start(): Promise<this> {
    await this.registry.start();
    this.publish('library', '1.0.0', { coterie: undefined, peerDependencies: {} }, '');
    // npm looks up an indirect peer, and pnpm and yarn a dependency, even if the project has the package.
    this.publish('peer', '1.0.0');
    this.publish('dependent', '1.0.0', { dependencies: SDK, peerDependencies: {} });
    const dependencies = { '@acme/peer': '1', '@acme/dependent': '1' };
    const importing = `import '@acme/library';\n${pluginCode('tax')}`;
    this.publish('tax', '1.0.0', { dependencies: { ...dependencies, '@acme/library': '1' } }, importing);
    // This version has lost the dependency that it imports.
    this.publish('tax', '2.0.0', { dependencies }, importing);
    this.publish('tax', '3.0.0', { dependencies });
    return this;
  }

  stop(): void {
    this.registry.stop();
    rmSync(this.folder, { recursive: true });
  }

  /** Publishes the service `@acme/NAME`, and returns the path of its tarball. */
  publish(name: string, version: string, keys: object = {}, code: string = pluginCode(name)): string {
    const coterie = { manifest: 1, kind: 'service', name, entry: './index.js', sdk: '^0.1.0' };
    const json = {
      name: `@acme/${name}`,
      version,
      type: 'module',
      main: 'index.js',
      peerDependencies: SDK,
      coterie,
      ...keys,
    };
    const tarball = join(this.folder, `${name}-${version}.tgz`);
    mkdirSync(join(this.folder, 'package'), { recursive: true });
    writeFileSync(join(this.folder, 'package/package.json'), JSON.stringify(json));
    writeFileSync(join(this.folder, 'package/index.js'), code);
    execFileSync('tar', ['czf', tarball, '-C', this.folder, 'package']);
    this.registry.add(json, readFileSync(tarball));
    return tarball;
  }

  /** Returns a line for the shell that fails unless the command is killed after this step. */
  killedAt(step: string, command: string): string {
    const hook = join(this.folder, 'kill.mjs');
    writeFileSync(hook, KILL);
    return `code=0; KILL_AT='${step}' NODE_OPTIONS=--import=${hook} ${command} || code=$?; test $code = 137`;
  }

  /** Runs commands with this package manager in the PATH. @throws Error with all their output */
  async type(manager: Manager, folder: string, ...commands: readonly string[]): Promise<string> {
    const { url } = this.registry;
    const settings = [
      `PATH=${binOf(manager)}:$PATH npm_config_prefer_offline=true NODE_COMPILE_CACHE=${this.folder}/v8`,
      `XDG_CACHE_HOME=${this.folder}/xdg XDG_DATA_HOME=${this.folder}/xdg XDG_STATE_HOME=${this.folder}/xdg`,
      manager === 'yarn 4'
        ? `YARN_NPM_REGISTRY_SERVER=${url} YARN_UNSAFE_HTTP_WHITELIST=127.0.0.1 YARN_ENABLE_TELEMETRY=0 YARN_NPM_MINIMAL_AGE_GATE=0`
        : `pnpm_config_registry=${url} YARN_REGISTRY=${url} YARN_DISABLE_SELF_UPDATE_CHECK=true`,
    ];
    try {
      return await this.registry.type(
        folder,
        [`exec </dev/null; unset CI; export ${settings.join(' ')}`, ...commands].join('\n'),
      );
    } catch (cause) {
      const { stdout, stderr, code } = cause as { stdout: string; stderr: string; code: number };
      throw new Error(`exit code ${code} in ${folder}:\n${stdout}${stderr}`, { cause });
    }
  }
}

export function pluginCode(name: string, provider: string = 'useValue: 1'): string {
  return `import { definePlugin, provide, token } from '@coterie/sdk';
export const plugin = definePlugin({ provides: [provide(token('@acme/${name}/Service'), { ${provider} })] });`;
}

/** The plugins of the registry that a project's daemon would start, with their major versions. */
export function pluginsOf(project: string, scope = '@acme/'): string[] {
  const added = readPlugins({ project }).order.filter(({ packageName }) => packageName.startsWith(scope));
  return added.map(({ manifest, version }) => `${manifest.name}@${version[0]}`).sort();
}

/** Fills a folder with a daemon that, like the system package, has its further plugins in `plugins`. */
export function writeSystem(folder: string, plugins: string): void {
  const dependencies = { '@coterie/core': '*', '@coterie/transport-udp': '*' };
  const shipped = readFileSync(
    join(ROOT, 'packaging/coterie/files/etc/coterie/plugins/package.json'),
    'utf8',
  );
  mkdirSync(plugins);
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ dependencies, coterie: { project: plugins } }),
  );
  writeFileSync(
    join(plugins, 'package.json'),
    shipped.replaceAll('/usr/lib/coterie/node_modules/@coterie', join(ROOT, 'packages')),
  );
}

function binOf(manager: Manager): string {
  const { spec } = MANAGERS[manager];
  const folder = sharedSync(cached('manager', spec, THIS_WEEK), (draft) =>
    execFileSync('npm', ['install', '--prefix', draft, '--ignore-scripts', '--no-audit', spec], {
      stdio: 'pipe',
    }),
  );
  return join(folder, 'node_modules/.bin');
}
