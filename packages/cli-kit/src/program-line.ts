/**
 * Divides a command line at the first "--" into the arguments of the command and the program to run. The parser must
 * not see the program, because it moves words that equal the value of a flag.
 */
export function divideAtDashes(argv: readonly string[]): { own: string[]; program: string[] } {
  const at = argv.indexOf('--');
  return at < 0 ? { own: [...argv], program: [] } : { own: argv.slice(0, at), program: argv.slice(at + 1) };
}

/**
 * The exit code for a program that did not start. As in a shell, 127 means that it does not exist, and 126 that it
 * cannot run.
 * @param code the system's error. Without it, `reason` is searched for one.
 */
export function launchCode(reason: string, code?: string): 126 | 127 {
  return /\bENOENT\b/.test(code ?? reason) ? 127 : 126;
}
