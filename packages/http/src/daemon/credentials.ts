import { readFile } from 'node:fs/promises';
import { decodeText, isMisdecoded, NOT_TEXT } from '@coterie/sdk/host';
import { bearerOf, type Authenticate, type Credentials } from '../access/authenticator.js';
import { jwt } from '../access/jwt.js';
import { Tokens } from '../access/tokens.js';
import { checkedPair, type TlsPair } from './certificate.js';
import { exposureOf, SECRET_FILES } from './exposure.js';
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
  /** Why the others cannot be read, or are refused. */
  readonly faults: readonly string[];
  /** The files that are used although every user can read them, because the daemon cannot change their mode. */
  readonly warnings: readonly string[];
}

/**
 * All that is valid in the files. Each file counts by itself, so a fault in one never keeps a revocation in another
 * from working.
 */
export interface Secrets extends Credentials {
  /** Undefined if there is no certificate, or it is unusable. */
  readonly tls: TlsPair | undefined;
  /** The reasons why the server cannot start with these files. */
  readonly faults: readonly string[];
  /** What is wrong without affecting the other credentials, such as an invalid line of a token file. */
  readonly warnings: readonly string[];
}

export async function readFiles(section: Section): Promise<Files> {
  const texts: Files['texts'] = {};
  const faults: string[] = [];
  const warnings: string[] = [];
  for (const setting of FILES) {
    const file = section[setting];
    if (file === undefined) continue;
    try {
      const text = decodeText(await readFile(file));
      const exposure = SECRET_FILES.some((each) => each === setting) ? exposureOf(file) : undefined;
      if (exposure?.isRefused) throw new Error(exposure.message);
      if (exposure !== undefined) warnings.push(`${setting}: ${exposure.message}`);
      texts[setting] = text;
    } catch (error) {
      faults.push(`${setting}: ${(error as Error).message}`);
    }
  }
  return { texts, faults, warnings };
}

/** @param plugin the `Authenticator` that a plugin provides */
export function secretsOf(section: Section, files: Files, plugin?: Authenticate): Secrets {
  const { texts } = files;
  const faults = [...files.faults];
  const refusedLines: string[] = [];
  const attempt = <T>(setting: FileSetting, parse: (text: string) => T): T | undefined => {
    const text = texts[setting];
    try {
      return text === undefined ? undefined : parse(text);
    } catch (error) {
      return void faults.push(
        `${setting}: ${isMisdecoded(text!) ? `it ${NOT_TEXT}` : (error as Error).message}`,
      );
    }
  };
  const seen = new Set<string>();
  // The lesser right first, which a token in both files keeps.
  const [read, full] = (['read_token_file', 'token_file'] as const).map((setting) =>
    tokensIn(texts[setting] ?? '', seen, (fault) => refusedLines.push(`${setting}: ${fault}`)),
  );
  const claims = {
    issuer: section.jwt_issuer ?? '',
    audience: section.jwt_audience ?? '',
    audienceClaim: section.jwt_audience_claim,
  };
  const verify: Authenticate | undefined =
    attempt('jwt_key_file', (key) => jwt({ key, ...claims })) ??
    attempt('jwt_secret_file', (secret) => {
      // Replacement characters would make it another secret, and a weaker one.
      if (isMisdecoded(secret)) throw new Error(`it ${NOT_TEXT}`);
      return jwt({ secret: secret.trim(), ...claims });
    });
  // The settings count, and not the files, so that deleting a key does not pass its JWTs on to the plugin.
  const hasKeys = (section.jwt_key_file ?? section.jwt_secret_file) !== undefined;
  const authenticate: Authenticate | undefined =
    plugin && hasKeys
      ? (request) => (isJwt(bearerOf(request)) ? verify?.(request) : plugin(request))
      : (plugin ?? verify);
  if (section.jwt_key_file !== undefined && section.jwt_secret_file !== undefined)
    faults.unshift('set either jwt_key_file or jwt_secret_file');
  const tls = attempt('tls_cert_file', (cert) => checkedPair(cert, texts.tls_key_file ?? ''));
  if ((section.tls_cert_file === undefined) !== (section.tls_key_file === undefined))
    faults.unshift('set both tls_cert_file and tls_key_file');
  const tokens = new Tokens({ full, read });
  if (faults.length === 0 && tokens.all.length === 0 && authenticate === undefined)
    faults.push(
      refusedLines.shift() ??
        'there is no token: set token_file, read_token_file or jwt_key_file, and fill the file',
    );
  return { tokens, authenticate, tls, faults, warnings: [...refusedLines, ...files.warnings] };
}

/** Returns whether the token begins with the header of a JWT. Dots alone prove nothing, because API keys have them too. */
function isJwt(token = ''): boolean {
  const [header = '', ...rest] = token.split('.', 3);
  return rest.length === 2 && /^\s*\{[^]*"alg"/.test(Buffer.from(header, 'base64url').toString());
}
