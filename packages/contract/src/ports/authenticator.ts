import { token } from './token.js';

interface EndUserRequest {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  /** The headers, by their names in lower case. */
  readonly headers: {
    readonly authorization?: string | undefined;
    readonly cookie?: string | undefined;
    readonly [name: string]: string | string[] | undefined;
  };
}

type Verdict =
  // Claims are `any`, so that a row whose type is an interface can be returned.
  // oxlint-disable-next-line typescript/no-explicit-any
  | { readonly id: string; readonly expires?: number | undefined; readonly [claim: string]: any }
  | undefined
  | null;

/**
 * Returns the end user who sent a request to the daemon's HTTP server, or undefined to refuse the request. It follows
 * the rules of the option `authenticate` of `member.http`, but runs in the ring's thread, so it must not compute for
 * long.
 */
export type Authenticator = (request: EndUserRequest) => Verdict | Promise<Verdict>;
/** The token under which a plugin provides the function that authenticates the end users of a daemon. */
export const Authenticator = token<Authenticator>('@coterie/Authenticator');

/** The node's {@link Authenticator}, under supervision. A node on which no plugin provides one lacks this port. */
export interface GuardedAuthenticator {
  /** The name of the plugin that provides the function. */
  readonly plugin: string;
  /** Returns the function's unchecked result. Throws if the function throws, or if the node no longer runs it. */
  authenticate(request: Parameters<Authenticator>[0]): unknown;
}
export const GuardedAuthenticator = token<GuardedAuthenticator>('@coterie/GuardedAuthenticator');
