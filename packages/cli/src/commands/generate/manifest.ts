import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Command } from '@coterie/cli-kit';
import { projectAt } from '@coterie/cli-kit/internal';
import { exportOf, packageFiles, readPackageJson } from '@coterie/core/project';
import { attempt } from '@coterie/sdk/internal';
import { checkPackageJson } from '../../plugins/package-json.js';
import { usage } from '../../usage.js';

const SCHEMA = './config.schema.json';

interface PackageJson {
  readonly coterie?: { readonly entry?: string };
}

export default class GenerateManifest extends Command {
  static override summary = 'Update the manifest of an engine from its definition';
  static override description =
    'A daemon reads the key "coterie" of package.json before it runs any code. This command imports the built entry of the package around the current folder, and writes the name, the service number, the versions and the schema of the settings that defineEngine has there.';

  async run(): Promise<void> {
    await this.parse(GenerateManifest);
    const folder = projectAt(process.cwd());
    const file = join(folder, 'package.json');
    checkPackageJson(folder);
    const json = readPackageJson(folder, packageFiles) as PackageJson | undefined;
    const entry = json?.coterie?.entry;
    if (entry === undefined) throw usage(`${file} has no coterie.entry: run this in the folder of an engine`);
    const { isEngineDefinition } = await import('@coterie/sdk/define');
    const plugin = exportOf(await import(pathToFileURL(join(folder, entry)).href), 'plugin');
    if (!isEngineDefinition(plugin)) throw usage(`${entry} does not export a "plugin" made by defineEngine`);
    const { manifest, schema } = plugin;
    if (schema !== undefined) update(join(folder, SCHEMA), schema);
    update(file, { ...json, coterie: { ...json?.coterie, ...manifest, config: schema && SCHEMA } });
  }
}

function read(file: string): unknown {
  return attempt((): unknown => JSON.parse(readFileSync(file, 'utf8')));
}

/** Leaves a file alone that has this value, because `coterie dev --watch` would build again. */
function update(file: string, value: unknown): void {
  if (JSON.stringify(read(file)) !== JSON.stringify(value))
    writeFileSync(file, `${JSON.stringify(value, undefined, 2)}\n`);
}
