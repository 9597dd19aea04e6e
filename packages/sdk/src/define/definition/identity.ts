import { writeValue } from '../wire/values.js';

const MAX_ID_CHARS = 255;
/** It travels with each call, and stays with each live query. */
const MAX_IDENTITY_CHARS = 8192;

/** The end user for whom a call is made: plain data, with an `id` that no other user has. */
export interface Identity {
  readonly id: string;
  // As the rows of a table without a type.
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly [claim: string]: any;
}

declare const identifies: unique symbol;

/** Declares that the users of an engine are `U`. */
export interface IdentityType<U> {
  readonly [identifies]?: U;
}

/** For `expose.auth` of a definition: `identity<{ id: string; tenant: string }>()`. */
export function identity<U extends { readonly id: string } = Identity>(): IdentityType<NoInfer<U>> {
  return {};
}

/** Returns the identity, serialised. @throws TypeError unless it is one */
export function checkIdentity(value: unknown): string {
  if (!isIdentity(value))
    throw new TypeError(`an identity is an object whose "id" is a string of 1 to ${MAX_ID_CHARS} characters`);
  const text = writeValue(value);
  if (text.length > MAX_IDENTITY_CHARS)
    throw new TypeError(`an identity has ${MAX_IDENTITY_CHARS} characters at most`);
  return text;
}

export function isIdentity(value: unknown): value is Identity {
  const id = (value as { id?: unknown } | null | undefined)?.id;
  return typeof id === 'string' && id.length > 0 && id.length <= MAX_ID_CHARS;
}
