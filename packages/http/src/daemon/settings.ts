import type { Limit, Problem } from '@coterie/sdk';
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
}

/** From the server's thread. To it goes any message, which stops it. */
export type ServerNote =
  | { readonly kind: 'listening' }
  | { readonly kind: 'warning'; readonly text: string }
  | { readonly kind: 'refused'; readonly limit: Limit; readonly count: number | undefined }
  | {
      readonly kind: 'problem';
      readonly about: 'keys' | 'certificate' | 'credentials';
      readonly problem: Problem | undefined;
    };

/** The only message that the server's thread receives. */
export interface StopOrder {
  /** False for a reload, during which the node still answers the calls in flight. */
  readonly hasNodeLeft: boolean;
}
