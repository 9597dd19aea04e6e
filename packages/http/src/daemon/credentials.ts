import { readFile } from 'node:fs/promises';
import type { Authenticate, Credentials } from '../access/authenticator.js';
import { jwt } from '../access/jwt.js';
import { Tokens } from '../access/tokens.js';
import { decodeText } from '../decode-text.js';
import { checkedPair, type TlsPair } from './certificate.js';
import type { Section } from './settings.js';
import { tokensIn } from './token-file.js';

type FileSetting = Extract<keyof Section, `${string}_file`>;

const FILES = [
  'token_file',
  'read_token_file',
  'jwt_key_file',
  'jwt_secret_file',
  'tls_cert_file',
  'tls_key_file',
] as const;

/** Secrets are in files, because every client of the daemon can read its settings. */
export interface Files {
  readonly texts: Partial<Record<FileSetting, string>>;
  /** Why the others cannot be read. */
  readonly faults: readonly string[];
}

/**
 * All that is valid in the files. Each file counts by itself, so a fault in one never keeps a revocation in another
 * from working.
 */
export interface Secrets extends Credentials {
  /** Undefined if there is no certificate, or it is unusable. */
  readonly tls: TlsPair | undefined;
  readonly faults: readonly string[];
}

export async function readFiles(section: Section): Promise<Files> {
  const texts: Files['texts'] = {};
  const faults: string[] = [];
  for (const setting of FILES) {
    const file = section[setting];
    try {
      if (file !== undefined) texts[setting] = decodeText(await readFile(file));
    } catch (error) {
      faults.push(`${setting}: ${(error as Error).message}`);
    }
  }
  return { texts, faults };
}

export function secretsOf(
  section: Section,
  { texts, faults: unread }: Files,
  warn?: (text: string) => void,
): Secrets {
  const faults = [...unread];
  const attempt = <T>(setting: FileSetting, parse: (text: string) => T): T | undefined => {
    try {
      return texts[setting] === undefined ? undefined : parse(texts[setting]);
    } catch (error) {
      return void faults.push(`${setting}: ${(error as Error).message}`);
    }
  };
  const seen = new Set<string>();
  // The lesser right first, which a token in both files keeps.
  const [read, full] = (['read_token_file', 'token_file'] as const).map((setting) =>
    tokensIn(
      texts[setting] ?? '',
      seen,
      (fault) => faults.push(`${setting}: ${fault}`),
      (doubt) => warn?.(`COTERIE_W_HTTP_CREDENTIALS: ${setting}: ${doubt}`),
    ),
  );
  const claims = {
    issuer: section.jwt_issuer ?? '',
    audience: section.jwt_audience ?? '',
    audienceClaim: section.jwt_audience_claim,
  };
  const authenticate: Authenticate | undefined =
    attempt('jwt_key_file', (key) => jwt({ key, ...claims })) ??
    attempt('jwt_secret_file', (secret) => jwt({ secret: secret.trim(), ...claims }));
  if (section.jwt_key_file !== undefined && section.jwt_secret_file !== undefined)
    faults.unshift('set either jwt_key_file or jwt_secret_file');
  const tls = attempt('tls_cert_file', (cert) => checkedPair(cert, texts.tls_key_file ?? ''));
  if ((section.tls_cert_file === undefined) !== (section.tls_key_file === undefined))
    faults.unshift('set both tls_cert_file and tls_key_file');
  if (faults.length === 0 && seen.size === 0 && authenticate === undefined)
    faults.push('there is no token: set token_file, read_token_file or jwt_key_file, and fill the file');
  return { tokens: new Tokens({ full, read }), authenticate, tls, faults };
}
