import { USER_CHANGED } from './protocol.js';
import { RemoteError } from './remote-error.js';

/**
 * A credential, with the digest by which a node has named its user. The digest is the empty string if the response
 * lacked it, for example because a proxy has removed the header.
 */
export interface Credential {
  /** Undefined for cookies. */
  readonly authorization: string | undefined;
  user: string | undefined;
}

/**
 * Ties a call or a stream to the user for whom it began, while a token function or a cookie may come to stand for
 * another.
 */
export class UserBinding {
  /** Undefined until the first request. */
  private credential: Credential | undefined;

  /**
   * Returns the credential for the next request, and the user whom the node has to find behind it.
   * @param current shared by all requests with the same token
   * @throws RemoteError COTERIE_E_HTTP_USER_CHANGED
   */
  next(current: Credential): { readonly credential: Credential; readonly expected: string | undefined } {
    const earlier = this.credential;
    if (earlier === undefined) {
      this.credential = { ...current };
      return { credential: current, expected: undefined };
    }
    const { authorization } = current;
    if (authorization !== undefined && this.isSame(current))
      return { credential: current, expected: undefined };
    // Without an answer so far, only the earlier token is known to be this user's.
    if (earlier.user === undefined && earlier.authorization !== undefined)
      return { credential: earlier, expected: undefined };
    return { credential: current, expected: earlier.user || undefined };
  }

  /** Called when a node has accepted a request of this binding. */
  accepted(credential: Credential): void {
    this.credential = { ...credential };
  }

  /** Returns false if only a node can tell. @throws RemoteError COTERIE_E_HTTP_USER_CHANGED */
  isSame({ authorization, user }: Credential): boolean {
    const earlier = this.credential;
    if (earlier === undefined) return true;
    if (authorization === earlier.authorization) return !user || user === (earlier.user || user);
    const before = subjectOf(earlier.authorization);
    const now = subjectOf(authorization);
    if (before === undefined || now === undefined) return earlier.user === '';
    if (before === now) return true;
    // Two subjects may be one user, as after a move to another issuer, but only a node knows that.
    if (earlier.user) return false;
    throw new RemoteError(USER_CHANGED, 'the token is now that of another user', false);
  }
}

/** Returns undefined unless the token is a JWT. */
function subjectOf(authorization = ''): string | undefined {
  try {
    const payload = authorization.split('.')[1]!.replaceAll('-', '+').replaceAll('_', '/');
    const { iss, sub } = JSON.parse(atob(payload)) as Record<string, unknown>;
    return sub === undefined ? undefined : JSON.stringify([iss, sub]);
  } catch {
    return undefined;
  }
}
