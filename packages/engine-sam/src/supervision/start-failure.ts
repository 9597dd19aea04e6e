import type { ProcessEnd } from '@coterie/sdk';

type NotStarted = Extract<ProcessEnd, { kind: 'not-started' }>;

/** The system's errors for a program that does not exist or cannot be executed. */
const NO_PROGRAM = ['ENOENT', 'ENOTDIR', 'EACCES', 'ENOEXEC', 'EISDIR', 'ELOOP', 'ENAMETOOLONG'];

export function isProgramMissing({ code = '' }: NotStarted): boolean {
  return NO_PROGRAM.includes(code);
}

/** Whether a shell command's directory or user is missing. Without a keeper, a missing directory is ENOENT in `spawn`. */
export function isFaultOfProgram({ step, code }: NotStarted): boolean {
  return step === 'chdir' || step === 'setuid' || (step === 'spawn' && code === 'ENOENT');
}
