import type { Identity } from '../definition/identity.js';

/**
 * The end user of one call. The result of a live query is passed on to other users unless it may depend on who has
 * asked. The identity is therefore private, and the only way to it records that it was read. Whatever decides about a
 * call, as a handler or a check of permissions does, must take the identity from here, and never from the call's line.
 */
export class EndUser {
  readonly #identity: Identity;
  #mayMatter = false;

  constructor(identity: Identity) {
    this.#identity = identity;
  }

  get identity(): Identity {
    this.#mayMatter = true;
    return this.#identity;
  }

  /** False if the call has so far run exactly as it would for any other user. */
  get mayMatter(): boolean {
    return this.#mayMatter;
  }

  /** Returns the same user for the guard, which runs for every user, and so may read the identity of a shared call. */
  forGuard(): EndUser {
    return new EndUser(this.#identity);
  }

  /** Called when the call reaches code that can know its user from elsewhere. */
  mayBeKnown(): void {
    this.#mayMatter = true;
  }
}
