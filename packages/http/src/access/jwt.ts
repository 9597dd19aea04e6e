import { attempt } from '@coterie/sdk';
import { invalidArgument } from '@coterie/sdk/portable';
import type { JWTPayload, JWTVerifyOptions } from 'jose';
import { bearerOf, unauthorised, type Authenticate } from './authenticator.js';
import { keysOf, secretOf, type VerificationKey } from './jwt-keys.js';
import { remoteKeys } from './remote-keys.js';

/** The options of {@link jwt}. */
export interface JwtOptions {
  /**
   * The keys that verify tokens: public keys or certificates in PEM format, or a JSON Web Key Set as text. You can also
   * pass the URL or the file that contains them. Any other value is refused, and never treated as a shared secret.
   */
  readonly key?: string | URL;
  /** A shared secret of at least 32 bytes, to use instead of `key`. */
  readonly secret?: string | Uint8Array;
  /**
   * The required value of a token's `iss` claim. `audience` is the required value of its `aud` claim. Without these
   * checks, tokens that the issuer created for any other service would be accepted here.
   */
  readonly issuer: string;
  readonly audience: string;
  /**
   * The name of the claim that contains the audience, if the tokens have no `aud` claim. Use `azp` for Clerk, and
   * `client_id` for Cognito access tokens.
   */
  readonly audienceClaim?: string | undefined;
}

type Jose = typeof import('jose');
type KeySource = (fits: (key: VerificationKey) => boolean) => Promise<readonly VerificationKey[]>;

/** How far the issuer's clock may be ahead. An expiry gets no tolerance. */
const CLOCK_TOLERANCE_SECONDS = 60;

/**
 * Creates an `authenticate` function that verifies the JSON Web Token in the `Authorization` header. A token must
 * contain the claims `sub` and `exp`. The user's identity contains the token's claims except `exp`, `iat`, `nbf` and
 * `jti`, and its `id` is the value of `sub`.
 * @throws TypeError if the options are invalid
 */
export function jwt(given: JwtOptions): Authenticate {
  const { issuer, audience, audienceClaim = 'aud' } = given;
  if (!issuer || !audience) throw invalidArgument('verifying JWTs needs an issuer and an audience');
  const findKeys = sourceOf(given);
  const options = { issuer, requiredClaims: ['sub', 'exp'], clockTolerance: CLOCK_TOLERANCE_SECONDS };
  // Only programs that verify JWTs load the library. By the first request, an installation may have removed it.
  const library = import('jose').catch(() => undefined);
  return async (request) => {
    const token = bearerOf(request);
    if (token === undefined) return undefined;
    const jose = (await library) ?? (await import('jose'));
    const header = attempt(() => jose.decodeProtectedHeader(token));
    if (header === undefined) throw refusal('it has no header');
    const { kid, alg } = header;
    const keys = await findKeys(
      (key) => (kid === undefined || (key.kid ?? kid) === kid) && (key.alg ?? alg) === alg,
    );
    // Without the claims that differ in each token, a user's tabs share their live queries.
    const { exp, iat: _, nbf: __, jti: ___, ...claims } = await verified(jose, token, keys, options);
    if (![claims[audienceClaim]].flat().includes(audience))
      throw refusal(
        Object.hasOwn(claims, audienceClaim)
          ? `unexpected "${audienceClaim}" claim value`
          : `it has no claim "${audienceClaim}": name another one in "audienceClaim"`,
      );
    if (typeof claims.sub !== 'string' || claims.sub === '') throw refusal('"sub" is no string');
    if (exp! * 1000 <= Date.now()) throw refusal('it has expired');
    return { ...claims, id: claims.sub, expires: exp! * 1000 };
  };
}

/** @throws TypeError */
function sourceOf({ key, secret }: JwtOptions): KeySource {
  try {
    if (key !== undefined && secret !== undefined) throw new Error('give either "key" or "secret"');
    const keys = secret === undefined ? keysOf(key!) : secretOf(secret);
    if (!(keys instanceof URL)) return (fits) => Promise.resolve(keys.filter(fits));
    const set = remoteKeys(keys);
    return (fits) => set.find(fits);
  } catch (cause) {
    const advice =
      secret === undefined ? '. Give a shared secret as "secret", or to a daemon as jwt_secret_file' : '';
    throw invalidArgument(`the key for JWTs is unusable: ${(cause as Error).message}${advice}`, { cause });
  }
}

async function verified(
  jose: Jose,
  token: string,
  keys: readonly VerificationKey[],
  options: JWTVerifyOptions,
): Promise<JWTPayload> {
  let why = 'no key has its id and algorithm';
  for (const { key } of keys)
    try {
      return (await jose.jwtVerify(token, key, options)).payload;
    } catch (error) {
      why = error instanceof jose.errors.JOSEError ? error.message : 'its algorithm does not fit the key';
      // The signature was valid.
      if (error instanceof jose.errors.JWTClaimValidationFailed || error instanceof jose.errors.JWTExpired)
        break;
    }
  throw refusal(why);
}

function refusal(why: string): Error {
  return Object.assign(unauthorised(`the token is not known, or is an invalid JWT: ${why}`), {
    statusCode: 401,
  });
}
