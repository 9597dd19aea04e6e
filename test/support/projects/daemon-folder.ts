import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../index.js';

interface PackageJson {
  readonly name: string;
  readonly version: string;
  readonly files: readonly string[];
}

/** The project of a daemon with the plugins of this repository, and with packages that {@link install} adds. */
export class DaemonFolder {
  private readonly dependencies: Record<string, string>;

  /** @param checkout has the plugins */
  constructor(
    readonly folder: string,
    checkout: string = ROOT,
  ) {
    const root = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as {
      dependencies: Record<string, string>;
    };
    this.dependencies = root.dependencies;
    const scope = 'node_modules/@coterie';
    mkdirSync(join(folder, scope), { recursive: true });
    // With one link for the whole scope, `install` would replace a package in the checkout itself.
    for (const name of readdirSync(join(checkout, scope)))
      symlinkSync(join(checkout, scope, name), join(folder, scope, name));
  }

  /**
   * Installs a built package as npm installs its tarball. It replaces another version.
   * @returns the folder of the installed package
   */
  install(from: string): string {
    const json = JSON.parse(readFileSync(join(from, 'package.json'), 'utf8')) as PackageJson;
    const place = join(this.folder, 'node_modules', json.name);
    rmSync(place, { recursive: true, force: true });
    const parts = ['package.json', ...json.files.filter((path) => existsSync(join(from, path)))];
    for (const part of parts) cpSync(join(from, part), join(place, part), { recursive: true });
    this.dependencies[json.name] = json.version;
    const project = { private: true, dependencies: this.dependencies };
    writeFileSync(join(this.folder, 'package.json'), JSON.stringify(project));
    return place;
  }
}
