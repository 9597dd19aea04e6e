import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_HTTP_REFUSED: {
    meaning:
      'A node refused an HTTP request before the request reached the engine, because its credential, origin, path, method, size or JSON was not acceptable. Nothing has changed.',
    remedy: 'Read the message. The error\'s "statusCode" property contains the HTTP status.',
  },
  COTERIE_E_HTTP_UNAVAILABLE: {
    meaning:
      'A node cannot currently serve an HTTP request. Either it cannot reach the engine, or it has reached one of its limits.',
    remedy:
      'Repeat the request on another node, with the same idempotency key. The typed client does this automatically.',
  },
  COTERIE_E_HTTP_USER_CHANGED: {
    meaning:
      "The token or cookie of a remote client now identifies a different user. The previous user's watches, listeners and unanswered calls have therefore ended.",
    remedy:
      'Subscribe again for the new user. For a command, the error\'s "mayHaveTakenEffect" property says whether the command may have run for the previous user.',
  },
  COTERIE_E_CONFIG_CREDENTIALS: {
    meaning:
      'A token file contains an invalid line, or every user of the machine has access to a file with tokens, a shared secret or a private key. The daemon still starts, but it does not use such a file. An invalid line grants nothing, and neither does the line before it.',
    remedy:
      'Write each token on one line, in the form "TOKEN [operator=NAME] [ENGINE.METHOD ...]". Close the file to other users with "chmod o-rwx FILE", and replace its secrets if somebody may have read them.',
  },
  COTERIE_W_HTTP_KEYS: {
    meaning:
      'The node cannot fetch the keys for verifying JWTs from their issuer. The keys that it already knows stay valid for 24 hours after the last fetch. Requests whose token is signed with any other key receive status 503.',
    remedy: 'Read the message for the cause. The node retries automatically as long as requests arrive.',
  },
  COTERIE_W_HTTP_AUTHENTICATE: {
    meaning:
      'The "authenticate" function or the Authenticator of a plugin threw an error, gave no answer or returned an invalid identity, or the keys for verifying JWTs cannot be fetched. Requests from end users fail while the problem lasts.',
    remedy: 'Read the message for the cause. To refuse a request, "authenticate" should return undefined.',
  },
  COTERIE_W_HTTP_CREDENTIALS: {
    meaning:
      'A file that the http section names is unusable, contains an invalid line, or is open to every user of the machine. The node accepts only the tokens and keys that are still valid, and revokes the rest. If it is a TLS file, the current certificate stays in use until a valid certificate replaces it.',
    remedy: 'Correct the file that the message names. The daemon reloads the files automatically.',
  },
  COTERIE_W_HTTP_GRANT: {
    meaning:
      'In a token file, a token can be followed by the names of the commands, queries and events that it may use. One of these names cannot match any request. The calls that this name was meant to allow receive status 403. The other names in the list still work.',
    remedy:
      'Change the name to the form ENGINE.METHOD or ENGINE.events.EVENT, as listed in openapi.json. Wildcards are not supported.',
  },
  COTERIE_W_HTTP_CLEARTEXT: {
    meaning: 'Other machines can reach the HTTP port, and tokens and data travel without encryption.',
    remedy:
      'Set tls_cert_file and tls_key_file in the http section, unless the network or a proxy already encrypts the traffic.',
  },
  COTERIE_W_HTTP_START: {
    meaning:
      'The daemon does not serve HTTP. Either it cannot listen on its address, or a file or an engine that the http section names is missing or unusable. Unless only an engine is missing, /readyz responds with 503. The rest of the node works.',
    remedy: 'Fix the cause that the message names. The daemon retries automatically.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
