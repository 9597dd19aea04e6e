import { readFile } from 'node:fs/promises';
import type { TokenLists } from '../tokens.js';
import type { Section } from './settings.js';

export interface Credentials {
  readonly tokens: TokenLists;
  readonly tls: { readonly cert: string; readonly key: string } | undefined;
}

type FileSetting = Extract<keyof Section, `${string}_file`>;

/** Secrets are in files, because every client of the daemon can read its settings. @throws Error that names the setting */
export async function readCredentials(section: Section): Promise<Credentials> {
  const read = async (setting: FileSetting): Promise<string | undefined> => {
    const file = section[setting];
    if (file === undefined) return undefined;
    const bytes = await readFile(file).catch((cause: Error) => {
      throw new Error(`${setting}: ${cause.message}`, { cause });
    });
    // Some editors on Windows save UTF-16. The decoder drops a byte order mark.
    return new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : 'utf-8').decode(bytes);
  };
  const tokensIn = async (setting: FileSetting): Promise<string[]> =>
    ((await read(setting)) ?? '')
      .split(/[\r\n]+/)
      .map((line) => line.trim())
      .filter((line) => line !== '' && !line.startsWith('#'));
  if (section.token_file === undefined && section.read_token_file === undefined)
    throw new Error('set token_file or read_token_file');
  const [cert, key] = [await read('tls_cert_file'), await read('tls_key_file')];
  if ((cert === undefined) !== (key === undefined))
    throw new Error('set both tls_cert_file and tls_key_file');
  return {
    tokens: { full: await tokensIn('token_file'), read: await tokensIn('read_token_file') },
    tls: cert === undefined ? undefined : { cert, key: key! },
  };
}
