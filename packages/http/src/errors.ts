import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_HTTP_REFUSED: {
    meaning:
      'A node has refused an HTTP request before it reached the engine: its token, path, method, size or JSON is wrong. Nothing has changed.',
    remedy: 'See the message, and the status in "statusCode".',
  },
  COTERIE_E_HTTP_UNAVAILABLE: {
    meaning:
      'A node cannot serve an HTTP request now: it does not reach the engine, or is at one of its limits.',
    remedy:
      'Repeat the request on another node, with the same idempotency key. The typed client does so by itself.',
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
