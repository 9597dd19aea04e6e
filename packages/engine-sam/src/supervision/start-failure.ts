import type { ProcessEnd } from '@coterie/sdk';

type NotStarted = Extract<ProcessEnd, { kind: 'not-started' }>;

/** The system's errors for a program that does not exist or cannot be executed. */
const NO_PROGRAM = ['ENOENT', 'ENOTDIR', 'EACCES', 'ENOEXEC', 'EISDIR', 'ELOOP', 'ENAMETOOLONG'];
/** The `Processes` of releases up to 0.1.7 give no `step` and no `code`, but these texts. */
const OLD_NO_PROGRAM = new RegExp(`\\b(${NO_PROGRAM.join('|')})\\b`);
const OLD_FAULT_OF_PROGRAM = /^(chdir |setuid |there is no user |spawn \/bin\/sh ENOENT)/;

export function isProgramMissing({ step, code = '', reason }: NotStarted): boolean {
  return step === undefined ? OLD_NO_PROGRAM.test(reason) : NO_PROGRAM.includes(code);
}

/** Whether a shell command's directory or user is missing. Without a keeper, a missing directory is ENOENT in `spawn`. */
export function isFaultOfProgram({ step, code, reason }: NotStarted): boolean {
  if (step === undefined) return OLD_FAULT_OF_PROGRAM.test(reason);
  return step === 'chdir' || step === 'setuid' || (step === 'spawn' && code === 'ENOENT');
}
