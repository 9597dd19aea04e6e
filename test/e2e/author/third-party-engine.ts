import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { Workshop } from '@coterie/test-support/projects/workshop';

/** The changes that make an engine of this project the engine of a third party. */
export interface NewName {
  /** The name of the npm package. */
  readonly packageName: string;
  /** The name of the plugin, the service and the capability. */
  readonly name: string;
  readonly service: number;
  /** The new text for each text of the sources that has to change. Each old text must occur once. */
  readonly replaced: Readonly<Record<string, string>>;
}

interface EnginePackage {
  readonly coterie: { readonly name: string; readonly config?: string };
}

/**
 * A copy of an engine of this project, as a third party would write it: with another name and service number, and in a folder
 * where it can import only the SDK, and its commands the kit for commands.
 */
export class ThirdPartyEngine {
  /** A temporary folder, because Node.js would find the other packages from a folder of this repository. */
  readonly folder = mkdtempSync(join(tmpdir(), 'coterie-third-party-'));

  /** @param home the folder of the original below packages/ */
  constructor(
    private readonly workshop: Workshop,
    home: string,
    private readonly newName: NewName,
  ) {
    const from = join(ROOT, 'packages', home);
    cpSync(join(from, 'src'), join(this.folder, 'src'), { recursive: true });
    this.rename();
    const original = JSON.parse(readFileSync(join(from, 'package.json'), 'utf8')) as EnginePackage;
    this.writePackage(original);
    const { config } = original.coterie;
    if (config !== undefined) cpSync(join(from, config), join(this.folder, config));
    const { compilerOptions } = JSON.parse(readFileSync(join(ROOT, 'tsconfig.base.json'), 'utf8')) as {
      compilerOptions: object;
    };
    const own = { compilerOptions: { ...compilerOptions, rootDir: 'src', outDir: 'dist' }, include: ['src'] };
    writeFileSync(join(this.folder, 'tsconfig.json'), JSON.stringify(own));
    this.link('@coterie/sdk', join(ROOT, 'packages/sdk'));
    this.link('@coterie/cli-kit', join(ROOT, 'packages/cli-kit'));
    this.link('@types/node', join(ROOT, 'node_modules/@types/node'));
  }

  /** @throws Error with the messages of the compiler */
  build(): void {
    this.workshop.run(this.folder, 'tsc', '-p', '.');
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  private rename(): void {
    const sources = readdirSync(join(this.folder, 'src'), { recursive: true, encoding: 'utf8' });
    const texts = new Map(
      sources
        .filter((path) => path.endsWith('.ts'))
        .map((path) => [path, readFileSync(join(this.folder, 'src', path), 'utf8')]),
    );
    for (const [what, by] of Object.entries(this.newName.replaced)) {
      const found = [...texts].filter(([, text]) => text.includes(what));
      const [[path, text] = ['', '']] = found;
      if (found.length !== 1) throw new Error(`"${what}" stands in ${found.length} files`);
      texts.set(path, text.replace(what, by));
      writeFileSync(join(this.folder, 'src', path), text.replace(what, by));
    }
  }

  private writePackage({ coterie, ...rest }: EnginePackage): void {
    const { packageName, name, service } = this.newName;
    const manifest = {
      ...coterie,
      name,
      service: { number: service },
      provides: [`${name}@1`],
      requires: [],
    };
    const json = { ...rest, name: packageName, version: '1.0.0', coterie: manifest };
    writeFileSync(join(this.folder, 'package.json'), JSON.stringify(json).replaceAll('dist/bundle', 'dist'));
  }

  private link(name: string, target: string): void {
    const path = join(this.folder, 'node_modules', name);
    mkdirSync(dirname(path), { recursive: true });
    symlinkSync(target, path);
  }
}
