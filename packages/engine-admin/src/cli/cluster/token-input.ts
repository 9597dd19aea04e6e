import { attempt } from '@coterie/sdk';
import { decodeText } from '@coterie/sdk/host';
import { parseToken, type Token } from './token.js';

/** Milliseconds in which a terminal delivers the next line of one paste. */
const PASTE = 300;
const MAX_BYTES = 1 << 17;

/**
 * The token of the command line, which every user of the machine can read, or else that of standard input.
 * @throws CoterieError COTERIE_E_INVITATION
 */
export async function readToken(words: readonly string[]): Promise<Token> {
  if (words.length === 0) return parseToken(await pasted());
  // Overwrites /proc/PID/cmdline.
  process.title = 'coterie cluster join';
  return parseToken(words.join(' '));
}

/** Reads until a line completes a token, because the writer may keep the pipe open. */
function pasted(): Promise<string> {
  const { stdin } = process;
  if (stdin.isTTY) process.stderr.write('Token: ');
  return new Promise((resolve) => {
    let bytes = Buffer.alloc(0);
    let pause: NodeJS.Timeout | undefined;
    const finish = (): void => {
      clearTimeout(pause);
      stdin.destroy();
      resolve(decodeText(bytes));
    };
    stdin.on('end', finish).on('error', finish);
    stdin.on('data', (chunk: Buffer) => {
      bytes = Buffer.concat([bytes, chunk]);
      const text = decodeText(bytes);
      const lines = text.slice(0, text.lastIndexOf('\n') + 1);
      if (bytes.length > MAX_BYTES || attempt(() => parseToken(lines)) !== undefined) return finish();
      clearTimeout(pause);
      if (stdin.isTTY && text.trim() !== '') pause = setTimeout(finish, PASTE);
    });
  });
}
