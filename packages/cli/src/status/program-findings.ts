import type { Finding } from '@coterie/cli-kit';
import type { FailingProgram } from './snapshot.js';

/** Names the supervised programs that do not stay up. */
export function programFindings(failing: readonly FailingProgram[]): Finding[] {
  return failing.map((program) => {
    const { name, reason, failures = 0, output } = program;
    const lines = output === undefined ? '' : ` Its last output: ${output.join(' | ')}`;
    const count = failures > 1 ? ` (${failures} consecutive failures)` : '';
    return {
      severity: 'warning',
      what: `The program ${name} keeps failing: ${reason}${count}.${lines}`,
      hint: hint(program),
    };
  });
}

function hint({ name, pause, failures, supervisor }: FailingProgram): string {
  const restarted = pause !== undefined || failures !== undefined;
  if (supervisor !== undefined) {
    return restarted
      ? `Its supervisor, process ${supervisor}, restarts it and receives its output. To stop both, run: coterie sam stop ${supervisor}`
      : `Its supervisor, process ${supervisor}, no longer restarts it. To remove this record, run: coterie sam stop ${supervisor}`;
  }
  if (!restarted)
    return `The daemon no longer restarts it. Check the log, then run: coterie sam start ${name}`;
  return pause === undefined
    ? "The daemon has restarted it. The log contains the program's output."
    : `The daemon restarts it after ${pause / 1000} s. The log contains the program's output.`;
}
