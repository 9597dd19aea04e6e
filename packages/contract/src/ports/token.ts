declare const provides: unique symbol;

/**
 * Names an object that the executive can inject. A token is a registered symbol: a second copy of the SDK in a
 * plugin's own node_modules has the same token.
 */
export type Token<T> = symbol & { readonly [provides]?: T };

/** The token for `name`. The suffix `@1` is the major version of the SDK's contract. */
export function token<T>(name: string): Token<T> {
  return Symbol.for(`@coterie/sdk/${name}@1`) as Token<T>;
}
