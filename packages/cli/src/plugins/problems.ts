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
