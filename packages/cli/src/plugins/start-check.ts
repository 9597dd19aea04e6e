import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findPackage, packageFiles, readPackageJson } from '@coterie/core/project';
import { decodeText, describeError } from '@coterie/sdk/host';
import { settledPath } from 'create-coterie';
import type { InstalledProblem } from './installed.js';

/** A daemon gives each import 10 s, but cannot interrupt one that loops. */
const CHILD = { encoding: 'utf8', timeout: 300_000, killSignal: 'SIGKILL', maxBuffer: 1 << 26 } as const;
const PROBE = settledPath(fileURLToPath(new URL('./import-probe-main.js', import.meta.url)));

export interface Probed {
  readonly problems: readonly InstalledProblem[];
  readonly plugins: readonly { readonly packageName: string; readonly provides: readonly string[] }[];
}

/** Finds a project's plugins, and the problems of their manifests and imports, which no configuration changes. */
export function probePlugins(project: string): Probed {
  const directory = findPackage('@coterie/sdk', coreOf(project), packageFiles)!;
  const sdk = { directory, version: readPackageJson(directory, packageFiles)?.version };
  const { output, error, status, signal } = spawnSync(
    process.execPath,
    [PROBE, project, JSON.stringify(sdk)],
    {
      ...CHILD,
      stdio: ['ignore', 'ignore', 'inherit', 'pipe'],
    },
  );
  if (output?.[3]) return JSON.parse(output[3]) as Probed;
  const code = 'COTERIE_E_PLUGIN_IMPORT';
  const message = `the process that imports the plugins has ended early (${error?.message ?? signal ?? `exit code ${status}`}).`;
  return {
    problems: [{ code, severity: 'error', message, remedy: describeError(code)!.remedy }],
    plugins: [],
  };
}

/** Runs `coteried -t`. On a machine that is no node, it checks as the first node. */
export function testDaemon(project: string, file: string): { status: number | null; output: string } {
  const command = [join(coreOf(project), 'bin/coteried.js'), '-t', '--project', project, '-c', file];
  const test = (...args: string[]) => {
    const { status, error, stderr } = spawnSync(process.execPath, [...command, ...args], CHILD);
    return { status, output: error?.message ?? stderr.trim() };
  };
  const result = test();
  if (!result.output.includes('[COTERIE_E_CONFIG_LOCAL_NODE]')) return result;
  return test('--node', /^[ \t]*nodeid:[ \t]*(\d+)/m.exec(decodeText(readFileSync(file)))?.[1] ?? '1');
}

/** The executive that would run the project's plugins: its own, or else that of this command. */
function coreOf(project: string): string {
  const hasCore = '@coterie/core' in Object(readPackageJson(project, packageFiles)?.dependencies);
  const host = hasCore ? undefined : findPackage('coterie', project, packageFiles);
  return (
    findPackage('@coterie/core', host === undefined ? project : join(host, 'dist'), packageFiles) ??
    findPackage('@coterie/core', PROBE, packageFiles)!
  );
}
