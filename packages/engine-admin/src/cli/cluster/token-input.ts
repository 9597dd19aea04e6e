import { createInterface } from 'node:readline';

/** The token of the command line, which every user of the machine can read, or else the first line of standard input. */
export async function tokenText(argument: string | undefined): Promise<string> {
  if (argument !== undefined) {
    // Overwrites /proc/PID/cmdline.
    process.title = 'coterie cluster join';
    return argument;
  }
  if (process.stdin.isTTY) process.stderr.write('Token: ');
  const lines = createInterface({ input: process.stdin, terminal: false });
  try {
    for await (const line of lines) return line.trim();
    return '';
  } finally {
    process.stdin.destroy();
  }
}
