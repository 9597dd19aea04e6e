import { paint, printable } from '@coterie/cli-kit';
import type { InstalledProblem } from './installed.js';

/** Prints problems with their remedies. An error sets the exit code. */
export function showProblems(problems: readonly InstalledProblem[], print: (line: string) => void): void {
  for (const { severity, message, code, remedy } of problems) {
    print(paint[severity === 'error' ? 'bad' : 'warn'](`${severity}: ${printable(message)} [${code}]`));
    print(`  ${remedy}`);
  }
  if (problems.some(({ severity }) => severity === 'error')) process.exitCode = 1;
}

/** In the trial copy of a project, an import of a package that the change removes leads to this missing file. */
const IMPORT_OF_REMOVED = /^(\S+): importing .*\/node_modules\/((?:@[^/]+\/)?[^/]+)\/not-installed'/;

/** Replaces the import error of a plugin that needs a removed package, which would blame the plugin's author. */
export function explainRemoval(problem: InstalledProblem): InstalledProblem {
  const [, plugin, removed] = IMPORT_OF_REMOVED.exec(problem.message) ?? [];
  if (removed === undefined) return problem;
  return {
    ...problem,
    message: `${plugin} depends on ${removed}, which this change removes.`,
    remedy: `Keep ${removed}, or remove ${plugin} too.`,
  };
}
