import { readFileSync } from 'node:fs';
import { checkPackage, createPackageFromTarballData } from '@arethetypeswrong/core';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';

/** What publint and Are the Types Wrong find in a tarball. */
export async function lintPackage(file: string): Promise<string[]> {
  const data = new Uint8Array(readFileSync(file));
  const { messages, pkg } = await publint({ pack: { tarball: data.buffer }, level: 'warning' });
  const analysis = await checkPackage(createPackageFromTarballData(data));
  // As in its profile "esm-only": these two resolutions predate `exports` and the `require` of ES modules.
  const problems = (analysis.types ? analysis.problems : []).filter(
    (problem) => !('resolutionKind' in problem && ['node10', 'node16-cjs'].includes(problem.resolutionKind)),
  );
  return [
    // The examples and templates are projects of their own.
    ...messages
      .filter(({ code }) => !code.startsWith('NESTED_'))
      .map((message) => formatMessage(message, pkg, { color: false })),
    ...problems.map((problem) => JSON.stringify(problem)),
  ].map((text) => `${analysis.packageName}: ${text}`);
}
