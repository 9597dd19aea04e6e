/**
 * Splits a command line at the first "--" into the command's own arguments and the program to run. Pass only the
 * command's own arguments to the parser, because the parser reorders words that equal the value of a flag.
 */
export function divideAtDashes(argv: readonly string[]): { own: string[]; program: string[] } {
  const at = argv.indexOf('--');
  return at < 0 ? { own: [...argv], program: [] } : { own: argv.slice(0, at), program: argv.slice(at + 1) };
}

/**
 * Returns the exit code for a program that failed to start. As in a shell, 127 means that the program does not exist,
 * and 126 means that it cannot be run.
 * @param code the system's error code, such as `ENOENT`. If it is omitted, `reason` is searched for the code.
 */
export function launchCode(reason: string, code?: string): 126 | 127 {
  return /\bENOENT\b/.test(code ?? reason) ? 127 : 126;
}
