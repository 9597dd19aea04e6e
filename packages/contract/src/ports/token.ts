declare const provides: unique symbol;
declare const collects: unique symbol;

/**
 * Identifies an object that the executive can inject. A token is a registered symbol, so a second copy of the SDK in a
 * plugin's own node_modules uses the same tokens.
 */
export type Token<T> = symbol & { readonly [provides]?: T };

/**
 * A token that can have any number of providers. Injecting it yields an array of all their objects, in the order of the
 * plugins.
 */
export type ExtensionPoint<T> = Token<readonly T[]> & { readonly [collects]: true };

const PREFIX = '@coterie/sdk/';
/** The major version of the SDK's contract. */
const SUFFIX = '@1';
const MANY = '[]';
const PROVIDERS = Symbol.for('@coterie/sdk/usualProviders@1');

/** All copies of the SDK in a process share this table. */
const usualProviders = ((globalThis as { [PROVIDERS]?: Map<symbol, string> })[PROVIDERS] ??= new Map());

/**
 * Returns the token for `name`. The same name yields the same token in all plugins, so begin the name with the name of
 * your package.
 * @param providedBy the package that usually provides the token. If nothing provides the token, the error message names
 * this package.
 */
export function token<T>(name: string, providedBy?: string): Token<T> {
  const made = Symbol.for(PREFIX + name + SUFFIX);
  if (providedBy !== undefined) usualProviders.set(made, providedBy);
  return made as Token<T>;
}

/** Returns the extension point for `name`. Plugins add to it with `extend`. */
export function extensionPoint<T>(name: string): ExtensionPoint<T> {
  return token(name + MANY) as ExtensionPoint<T>;
}

export interface TokenDescription {
  /** The name that was passed to {@link token} or {@link extensionPoint}. */
  readonly name: string;
  readonly isExtensionPoint: boolean;
  readonly providedBy: string | undefined;
}

export function describeToken(described: symbol): TokenDescription {
  const text = described.description ?? 'a token without name';
  const name =
    text.startsWith(PREFIX) && text.endsWith(SUFFIX) ? text.slice(PREFIX.length, -SUFFIX.length) : text;
  const isExtensionPoint = name.endsWith(MANY);
  return {
    name: isExtensionPoint ? name.slice(0, -MANY.length) : name,
    isExtensionPoint,
    providedBy: usualProviders.get(described),
  };
}
