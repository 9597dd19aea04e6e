import type { Authenticator, Limit, Problem } from '@coterie/sdk';
import type { EngineAddress } from '../served-engine.js';

/** The section `http`, as its schema has checked it. */
export interface Section {
  readonly engines?: string;
  readonly listen: string;
  readonly token_file?: string;
  readonly read_token_file?: string;
  readonly jwt_key_file?: string;
  readonly jwt_secret_file?: string;
  readonly jwt_issuer?: string;
  readonly jwt_audience?: string;
  readonly jwt_audience_claim?: string;
  readonly memory?: number;
  readonly origins?: string;
  readonly tls_cert_file?: string;
  readonly tls_key_file?: string;
}

/** What the server's thread starts with. */
export interface ServerData {
  readonly section: Section;
  readonly engines: readonly EngineAddress[];
  /** The daemon's socket. */
  readonly path: string;
  /** Whether a plugin provides an `Authenticator`. */
  readonly hasPlugin: boolean;
}

/** Asks the plugin's `Authenticator` who has sent a request. */
export interface Question {
  readonly kind: 'question';
  readonly id: number;
  readonly request: Parameters<Authenticator>[0];
}

/** What the function has returned, as typed JSON, or why that is no plain data, or the error that it has thrown. */
export type Answer = { readonly id: number } & (
  | { readonly user: string }
  | { readonly invalid: string }
  | { readonly error: { readonly name: string; readonly message: string; readonly statusCode?: 401 } }
);

/** From the server's thread. */
export type ServerNote =
  | Question
  | { readonly kind: 'listening' }
  | { readonly kind: 'warning'; readonly text: string }
  | { readonly kind: 'refused'; readonly limit: Limit; readonly count: number | undefined }
  | {
      readonly kind: 'problem';
      readonly about: 'keys' | 'certificate' | 'credentials';
      readonly problem: Problem | undefined;
    };

/** Stops the server's thread, which otherwise receives only answers. */
export interface StopOrder {
  /** False for a reload, during which the node still answers the calls in flight. */
  readonly hasNodeLeft: boolean;
}
