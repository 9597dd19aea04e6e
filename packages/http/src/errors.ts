import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_HTTP_REFUSED: {
    meaning:
      'A node has refused an HTTP request before it reached the engine: its credential, origin, path, method, size or JSON is wrong. Nothing has changed.',
    remedy: 'See the message, and the status in "statusCode".',
  },
  COTERIE_E_HTTP_UNAVAILABLE: {
    meaning:
      'A node cannot serve an HTTP request now: it does not reach the engine, or is at one of its limits.',
    remedy:
      'Repeat the request on another node, with the same idempotency key. The typed client does so by itself.',
  },
  COTERIE_E_HTTP_USER_CHANGED: {
    meaning:
      "The token or the cookie of a remote client now stands for another user. So the former user's watches, listeners and unanswered calls have ended.",
    remedy:
      'Subscribe again for the new user. For a command, "mayHaveTakenEffect" says whether it may have run for the former one.',
  },
  COTERIE_W_HTTP_KEYS: {
    meaning:
      'The keys for JWTs cannot be fetched from their issuer. The known keys stay valid for 24 hours since the last fetch, and tokens with other keys get 503.',
    remedy: 'See the message. The node tries again by itself, while requests come.',
  },
  COTERIE_W_HTTP_AUTHENTICATE: {
    meaning:
      'The function "authenticate" has thrown or has returned no valid identity, or the keys for JWTs cannot be fetched. Requests of end users fail meanwhile.',
    remedy: 'See the message. To refuse a request, return undefined.',
  },
  COTERIE_W_HTTP_CREDENTIALS: {
    meaning:
      'A file that the section http names has become unusable. What it no longer lists validly is revoked. A certificate stays in use until a valid one replaces it.',
    remedy: 'Correct what the message names. The daemon reads the files again by itself.',
  },
  COTERIE_W_HTTP_GRANT: {
    meaning:
      'A token is restricted to a name that no request can match, so the calls that the name was meant to allow get 403. The other names of the token work.',
    remedy:
      'Correct the name to ENGINE.METHOD or ENGINE.events.EVENT, as openapi.json lists them. There are no wildcards.',
  },
  COTERIE_W_HTTP_CLEARTEXT: {
    meaning: 'Other machines can reach the HTTP port, and tokens and data travel without encryption.',
    remedy: 'Set tls_cert_file and tls_key_file in the section http, unless the network or a proxy encrypts.',
  },
  COTERIE_W_HTTP_START: {
    meaning:
      'The daemon does not serve HTTP: it cannot listen, or a file or an engine that the section http names is missing or unusable. The node itself works.',
    remedy: 'Correct what the message names. The daemon tries again by itself.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
