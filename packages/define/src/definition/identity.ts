import { invalidArgument } from '@coterie/contract/portable';
import { writeValue } from '../wire/values.js';

const MAX_ID_CHARS = 255;
/** An identity travels with each call, and is kept with each live query. */
const MAX_IDENTITY_CHARS = 32_768;

/**
 * The end user on whose behalf a call is made. An identity is plain data, and must not exceed 32,768 characters when it
 * is serialised. Its `id` must be unique and 1 to 255 characters long.
 */
export interface Identity {
  readonly id: string;
  // Claims are `any`, like the rows of an untyped table.
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly [claim: string]: any;
}

declare const identifies: unique symbol;

/** Declares that the end users of an engine have the type `U`. Create it with {@link identity}. */
export interface IdentityType<U> {
  readonly [identifies]?: U;
}

/**
 * Declares the type of an engine's end users. Use it as the value of `expose.auth`, for example
 * `identity<{ id: string; tenant: string }>()`.
 */
export function identity<U extends { readonly id: string } = Identity>(): IdentityType<NoInfer<U>> {
  return {};
}

/**
 * Validates an {@link Identity} and returns it in serialised form.
 * @throws TypeError if the value is not plain data, has no valid `id`, or exceeds 32,768 characters when serialised
 */
export function checkIdentity(value: unknown): string {
  if (!isIdentity(value))
    throw invalidArgument(
      `an identity is an object whose "id" is a string of 1 to ${MAX_ID_CHARS} characters`,
    );
  const text = writeValue(value);
  if (text.length > MAX_IDENTITY_CHARS)
    throw invalidArgument(`an identity has ${MAX_IDENTITY_CHARS} characters at most`);
  return text;
}

export function isIdentity(value: unknown): value is Identity {
  const id = (value as { id?: unknown } | null | undefined)?.id;
  return typeof id === 'string' && id.length > 0 && id.length <= MAX_ID_CHARS;
}
