import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type DoctorCheck, type DoctorContext, type Examined, type Finding } from '@coterie/cli-kit';
import type { Configuration } from '@coterie/config';
import type { PluginPlan } from '@coterie/core';
import { exportOf } from '@coterie/core/project';
import type { CoterieError } from '@coterie/sdk';
import { describeError } from '@coterie/sdk/host';
import { unlessAborted } from '@coterie/sdk/portable';
import { load } from '../discovery.js';
import { commandSources, unusable } from '../plugins/commands.js';

const CHECK_TIMEOUT_MS = 10_000;

/** Runs the doctor checks of the plugins. One that is broken becomes a finding, and the others still run. */
export async function* pluginChecks(
  { found }: PluginPlan,
  configuration: Configuration | undefined,
  runDir: string,
  distrust: string | undefined,
): AsyncGenerator<Examined> {
  for (const { manifest, directory, packageName } of found) {
    if (manifest.doctor === undefined) continue;
    const context: DoctorContext = {
      runDir,
      configuration: configuration && {
        transport: configuration.transport,
        address: configuration.local.address,
        netmtu:
          configuration.section('totem')['netmtu'] === 'auto'
            ? undefined
            : configuration.transportSettings.netmtu,
        section: configuration.section(manifest.name),
        setting: (key) => configuration.keys.get(key)?.value,
      },
    };
    // Unlike `AbortSignal.timeout`, this timer keeps the process alive while a check waits for nothing.
    const late = new AbortController();
    const timer = setTimeout(
      () => late.abort(new Error(`timeout after ${CHECK_TIMEOUT_MS / 1000} s`)),
      CHECK_TIMEOUT_MS,
    );
    try {
      if (distrust !== undefined) throw new Error(`${distrust}; --project runs it anyway`);
      yield* await unlessAborted(runCheck(join(directory, manifest.doctor), context), late.signal);
    } catch (error) {
      yield {
        area: manifest.name,
        findings: [warning(unusable(packageName, 'its doctor check did not finish', error))],
      };
    } finally {
      clearTimeout(timer);
    }
  }
}

/** Finds the commands of plugins that do not load, or whose names are taken. */
export async function checkCommands(project: string): Promise<Finding[]> {
  const { sources, problems } = commandSources(project);
  const found = problems.map(warning);
  for (const source of sources.slice(1))
    await load(source, source.words).catch((error: CoterieError) => found.push(warning(error)));
  return found;
}

async function runCheck(file: string, context: DoctorContext): Promise<readonly Examined[]> {
  const check = exportOf(await import(pathToFileURL(file).href), 'check') as DoctorCheck | undefined;
  if (typeof check !== 'function') throw new Error(`${file} does not export a function "check"`);
  const examined = await check(context);
  if (Array.isArray(examined) && examined.every(isExamined)) return examined;
  throw new Error('it must return a list of { area, findings: [{ severity, what, hint }] }');
}

function isExamined(value: Partial<Examined> | undefined): boolean {
  return typeof value?.area === 'string' && Array.isArray(value.findings) && value.findings.every(isFinding);
}

function isFinding(value: Partial<Finding> | undefined): boolean {
  const known = value?.severity === 'error' || value?.severity === 'warning';
  return known && typeof value.what === 'string' && typeof value.hint === 'string';
}

function warning({ message, code }: CoterieError): Finding {
  return { severity: 'warning', what: `${message} [${code}]`, hint: describeError(code)?.remedy ?? '' };
}
