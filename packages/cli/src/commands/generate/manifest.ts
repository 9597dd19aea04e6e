import { existsSync, readFileSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { Command } from '@coterie/cli-kit';
import { projectAt } from '@coterie/cli-kit/internal';
import type { SectionSchema } from '@coterie/config';
import { exportOf, packageFiles, readPackageJson } from '@coterie/core/project';
import type { Plugin } from '@coterie/sdk';
import { decodeText } from '@coterie/sdk/host';
import { attempt, parseJson } from '@coterie/sdk/internal';
import type { Manifest } from '@coterie/sdk/manifest';
import { checkPackageJson } from '../../plugins/package-json.js';
import { usage } from '../../usage.js';

const SCHEMA = './config.schema.json';

interface Service {
  readonly name?: string;
  readonly number: number;
  readonly wire?: unknown;
}

interface PackageJson {
  readonly coterie?: {
    readonly name?: string;
    readonly entry?: string;
    readonly config?: string;
    readonly service?: Service;
    readonly services?: readonly Service[];
  };
}

export default class GenerateManifest extends Command {
  static override summary = 'Update the manifest of an engine from its definition';
  static override description =
    "The manifest is the \"coterie\" key of package.json, which a daemon reads before it runs any code. Build the package first, because this command imports the entry module of the package in or above the current folder. If that module exports an engine from defineEngine, the command writes the engine's name, service number and versions to the manifest, and the schema of its settings to config.schema.json. If the module exports a plugin from definePlugin, the command lists the plugin's engines in the manifest, and adds their settings to the plugin's schema. In that case, it leaves the plugin's name and the rest of the schema unchanged.";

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
    if (!isEngineDefinition(plugin)) {
      const { name = '', config, service, services = service ? [service] : [] } = json!.coterie!;
      const found = await servicesOf(plugin, services);
      if (found.length === 0) throw usage(`${entry} does not export a "plugin" with an engine`);
      const { definitionsIn, withEngineSettings } = await import('@coterie/config');
      const engines = definitionsIn(plugin as Plugin);
      const path = config ?? (engines.some(({ schema }) => schema !== undefined) ? SCHEMA : undefined);
      if (path !== undefined && engines.length > 0) {
        const written = schemaIn(join(folder, path));
        await demandSecrets({ name, services }, written, plugin);
        update(join(folder, path), withEngineSettings({ name, services }, written, engines));
      }
      return update(file, {
        ...json,
        coterie: { ...json?.coterie, kind: 'engine', service: undefined, services: found, config: path },
      });
    }
    const { manifest, schema } = plugin;
    if (schema !== undefined) {
      const written = attempt(() => schemaIn(join(folder, json!.coterie!.config ?? SCHEMA)));
      // Usually the file has not changed, and a build then need not load the configuration's code.
      if (!isDeepStrictEqual(written, schema))
        await demandSecrets({ name: plugin.name, services: [] }, written, plugin);
      update(join(folder, SCHEMA), schema);
    }
    update(file, {
      ...json,
      coterie: { ...json?.coterie, ...manifest, services: undefined, config: schema && SCHEMA },
    });
  }
}

/**
 * Writing the schema anew would remove the mark "x-secret" from a setting that the code does not list as a secret.
 * @throws CoterieError the error with which a node refuses that schema
 */
async function demandSecrets(
  manifest: { readonly name: string; readonly services: readonly Service[] },
  schema: SectionSchema | undefined,
  plugin: unknown,
): Promise<void> {
  if (schema === undefined) return;
  const { missingSchemaOf } = await import('@coterie/config');
  missingSchemaOf({ manifest: manifest as unknown as Manifest, schema }, plugin as Plugin);
}

/** @param written has the versions of an engine in the long form, which its code does not state */
async function servicesOf(plugin: unknown, written: readonly Service[]): Promise<Service[]> {
  const { engineIdentity } = await import('@coterie/sdk/host');
  return ((plugin as Partial<Plugin> | undefined)?.engines ?? []).flatMap((type) => {
    const identity = engineIdentity(type);
    if (identity === undefined) return [];
    const { name, service: number } = identity;
    const { wire = written.find((each) => each.number === number)?.wire } = type as { wire?: unknown };
    return { name, number, wire };
  });
}

function schemaIn(file: string): SectionSchema | undefined {
  try {
    return existsSync(file) ? (parseJson(decodeText(readFileSync(file))) as SectionSchema) : undefined;
  } catch (error) {
    throw usage(
      `${file} ${error instanceof SyntaxError ? '' : 'cannot be read: '}${(error as Error).message}`,
    );
  }
}

/** Leaves a file alone that has this value, because `coterie dev --watch` would build again. */
function update(file: string, value: unknown): void {
  const present = attempt((): unknown => JSON.parse(readFileSync(file, 'utf8')));
  if (JSON.stringify(present) === JSON.stringify(value)) return;
  // On a full disk, writing in place would destroy the file.
  const target = attempt(() => realpathSync(file)) ?? file;
  const partial = `${target}.partial`;
  try {
    writeFileSync(partial, `${JSON.stringify(value, undefined, 2)}\n`, {
      mode: attempt(() => statSync(target).mode),
    });
    renameSync(partial, target);
  } finally {
    rmSync(partial, { force: true });
  }
}
