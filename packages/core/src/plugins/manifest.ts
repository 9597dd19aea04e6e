import { coreSchemas } from '@coterie/config';
import { validateManifest, type Manifest } from '@coterie/contract/manifest';
import Range from 'semver/classes/range.js';
import validRange from 'semver/ranges/valid.js';
import { objectOrEmpty } from './json.js';
import type { Report } from './problems.js';

/** Validates the key `coterie` of a package.json. Reports its problems and returns undefined if there are any. */
export function readManifest(json: unknown, report: Report): Manifest | undefined {
  const { manifest: format, sdk } = objectOrEmpty(json);
  if (format !== undefined && format !== 1) {
    const message = `coterie.manifest is ${JSON.stringify(format)}; this daemon reads manifests of version 1`;
    return void report('COTERIE_E_MANIFEST_VERSION', message);
  }
  if (typeof sdk === 'string' && !isBounded(sdk)) {
    const message = `coterie.sdk is "${sdk}"; it must be a range of versions with an upper end, such as "^1.2.0"`;
    return void report('COTERIE_E_PLUGIN_SDK_RANGE', message);
  }
  const result = validateManifest(json);
  if ('problems' in result) {
    for (const problem of result.problems) report('COTERIE_E_MANIFEST', problem);
    return undefined;
  }
  if (!coreSchemas.has(result.manifest.name)) return result.manifest;
  const message = `coterie.name is "${result.manifest.name}", the name of a section of the daemon itself`;
  return void report('COTERIE_E_PLUGIN_NAME', message);
}

/** Returns whether each alternative of the range has an upper bound. */
function isBounded(range: string): boolean {
  if (validRange(range) === null) return false;
  return new Range(range).set.every((comparators) =>
    comparators.some(
      ({ operator, value }) => operator === '<' || operator === '<=' || (operator === '' && value !== ''),
    ),
  );
}
