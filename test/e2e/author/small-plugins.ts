import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';

export interface SmallPlugin {
  readonly name: string;
  /** A module that has `sdk` and `define`. */
  readonly code: string;
  readonly schema?: object;
  readonly manifest?: object;
}

/** Writes the package of a service, unless `manifest` says otherwise. Returns its folder. */
export function writePlugin(parent: string, { name, code, schema, manifest }: SmallPlugin): string {
  const coterie = {
    manifest: 1,
    kind: 'service',
    name,
    entry: './plugin.js',
    sdk: '^0.1.0',
    ...(schema && { config: './schema.json' }),
    ...manifest,
  };
  const files = {
    'package.json': JSON.stringify({
      name,
      version: '1.0.0',
      type: 'module',
      files: ['plugin.js', 'schema.json'],
      coterie,
    }),
    'schema.json': JSON.stringify(schema ?? {}),
    'plugin.js': `import * as sdk from '@coterie/sdk';\nimport * as define from '@coterie/sdk/define';\n${code}`,
  };
  const folder = join(parent, name);
  mkdirSync(folder);
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
  return folder;
}

/** Runs `coterie` for a node, and returns all that it prints. */
export function coterieOn(cluster: Cluster, node: number, ...args: readonly string[]): Promise<string> {
  const command = [join(ROOT, 'packages/cli/bin/coterie.js'), ...args];
  const env = { ...process.env, COTERIE_RUN_DIR: cluster.node(node).runDir };
  return new Promise((resolve) =>
    execFile(process.execPath, command, { env }, (_, out, err) => resolve(out + err)),
  );
}
