import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { freeUdpPort, ROOT } from '@coterie/test-support';
import { corosyncConf } from '@coterie/test-support/cluster/corosync-conf';
import {
  KEY,
  MemberProject,
  onPorts,
  type MemberProgram,
} from '@coterie/test-support/members/member-program';

/** The built checkout that is tested. */
const RELEASE = resolve(process.env['SCENARIO_PROJECT'] ?? ROOT);
const NOT_AT_RUN_TIME = /\/packages\/[^/]+\/(src|test|dist-test)$|\.(map|d\.ts|tsbuildinfo)$/;

interface PackageJson {
  readonly name: string;
  readonly version: string;
  readonly dependencies: Readonly<Record<string, string>>;
}

/** A user's project with a copy of the release, and with the libraries that this repository has installed. */
export class Project extends MemberProject {
  private readonly modules = join(this.folder, 'node_modules');

  constructor() {
    super(RELEASE);
    rmSync(this.modules);
    const installed = new Set<string>();
    for (const folder of readdirSync(join(RELEASE, 'packages'))) {
      const source = join(RELEASE, 'packages', folder);
      const { name } = packageJson(source);
      cpSync(source, join(this.modules, name), {
        recursive: true,
        filter: (path) => !NOT_AT_RUN_TIME.test(path),
      });
      installed.add(name.split('/')[0]!);
    }
    for (const part of ['package.json', 'dist'])
      cpSync(join(RELEASE, part), join(this.modules, 'coterie', part), { recursive: true });
    for (const modules of [join(RELEASE, 'node_modules'), join(ROOT, 'node_modules')])
      for (const name of readdirSync(modules)) {
        if (!installed.has(name) && !name.startsWith('.'))
          symlinkSync(join(modules, name), join(this.modules, name));
        installed.add(name);
      }
  }

  /** Installs libraries that this repository lacks. Call it once. */
  async install(...packages: readonly string[]): Promise<void> {
    const prefix = join(this.folder, 'libraries');
    const quiet = ['--no-audit', '--no-fund', '--ignore-scripts', '--prefer-offline'];
    await promisify(execFile)('npm', ['install', '--prefix', prefix, ...quiet, ...packages]);
    for (const name of new Set(packages.map((each) => /^@?[^/@]+/.exec(each)![0]))) {
      rmSync(join(this.modules, name), { force: true });
      symlinkSync(join(prefix, 'node_modules', name), join(this.modules, name));
    }
  }

  /**
   * Runs a program that has `assert`, the exports of engines.mjs as `engines`, and a `member` with them. It must not throw.
   * @param runtime the command before the name of the file
   * @returns its output
   */
  async member(code: string, runtime: readonly string[] = [process.execPath]): Promise<string> {
    const options = {
      cluster: 'test',
      key: KEY,
      members: onPorts([await freeUdpPort()]),
      node: 1,
      folder: false,
    };
    const source = `import assert from 'node:assert/strict';
      import { join } from 'coterie';
      import * as engines from './engines.mjs';
      const member = await join({ ...${JSON.stringify(options)}, engines: Object.values(engines) });
      ${code};
      await member.close();
      process.exit();`;
    const program = this.run(...runtime, this.write('app.mjs', source));
    await once(program.child, 'close');
    assert.equal(program.end, 0, `it has ended with ${program.end}:\n${program.said}`);
    return program.said;
  }

  /** Writes a file of the project, and returns its absolute path. */
  write(path: string, text: string): string {
    const file = join(this.folder, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    return file;
  }

  /** Installs a plugin of one module, which has `sdk`. It is a service unless `manifest` says otherwise. */
  plugin(name: string, code: string, manifest: object = {}): void {
    const coterie = { manifest: 1, kind: 'service', name, entry: './plugin.mjs', sdk: '^0.1.0', ...manifest };
    this.write(`node_modules/${name}/package.json`, JSON.stringify({ name, version: '1.0.0', coterie }));
    this.write(`node_modules/${name}/plugin.mjs`, `import * as sdk from '@coterie/sdk';\n${code}`);
  }

  /**
   * Starts a cluster of one daemon, which `coterie` and the project's programs find. Its output is its log.
   * @param sections are appended to its corosync.conf
   * @param plugins the names of further packages in node_modules
   */
  async daemon(sections = '', plugins: readonly string[] = []): Promise<MemberProgram> {
    const daemon = this.run(
      process.execPath,
      'node_modules/@coterie/core/bin/coteried.js',
      ...['-f', '-c', await this.configure(sections, plugins), '--run-dir', join(this.folder, 'run')],
    );
    await daemon.says(/ready for clients/);
    return daemon;
  }

  /** Writes the package.json and the corosync.conf of {@link daemon}, and returns the path of the latter. */
  async configure(sections: string, plugins: readonly string[]): Promise<string> {
    const dependencies = {
      ...packageJson(RELEASE).dependencies,
      ...Object.fromEntries(plugins.map((name) => [name, '*'])),
    };
    this.write('package.json', JSON.stringify({ private: true, dependencies }));
    const endpoint = { address: '127.0.0.1', port: await freeUdpPort() };
    const conf = corosyncConf({ transport: 'knet', sections }, [endpoint], join(this.folder, 'state'));
    return this.write('corosync.conf', conf);
  }

  /** Runs `work` in the state that `npm ci` passes through, with an empty node_modules. */
  async duringInstall<T>(work: () => Promise<T>): Promise<T> {
    const saved = `${this.modules}.saved`;
    cpSync(this.modules, saved, { recursive: true });
    rmSync(this.modules, { recursive: true });
    mkdirSync(this.modules);
    try {
      return await work();
    } finally {
      renameSync(saved, this.modules);
    }
  }
}

function packageJson(folder: string): PackageJson {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as PackageJson;
}
