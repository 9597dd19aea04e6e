/**
 * Imports the modules that its arguments name, and sends its parent their engines. A process cannot import a module
 * anew.
 */
import { pathToFileURL } from 'node:url';
import { isEngineDefinition, type EngineDefinition } from '@coterie/sdk/define';

export interface ExportedEngine {
  readonly manifest: EngineDefinition['manifest'];
  readonly schema: EngineDefinition['schema'];
  readonly file: string;
  /** The properties that lead from the module to the definition. */
  readonly path: readonly string[];
}

export type ProbeResult = { readonly engines: readonly ExportedEngine[] } | { readonly failure: string };

async function probe(files: readonly string[]): Promise<ProbeResult> {
  const engines = new Map<EngineDefinition, ExportedEngine>();
  for (const file of files) {
    let module: { default?: unknown };
    try {
      module = (await import(pathToFileURL(file).href)) as typeof module;
    } catch (error) {
      return { failure: `importing ${file} failed: ${String(error)}` };
    }
    // Node.js does not find all names that a CommonJS module exports.
    for (const [owner, prefix] of [
      [module, []],
      [module.default ?? {}, ['default']],
    ] as const)
      for (const [key, value] of Object.entries(owner))
        if (isEngineDefinition(value) && !engines.has(value))
          engines.set(value, {
            file,
            path: [...prefix, key],
            manifest: value.manifest,
            schema: value.schema,
          });
  }
  return { engines: [...engines.values()] };
}

process.send!(await probe(process.argv.slice(2)), () => process.exit());
