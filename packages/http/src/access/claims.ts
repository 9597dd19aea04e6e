/**
 * Copies the result of an `authenticate` function, which may be an instance of a class.
 * @throws TypeError if the copy would lack a claim, because a handler would then read `auth.isBanned` as undefined
 */
export function claimsOf(user: unknown): unknown {
  if (typeof user !== 'object' || user === null) return user;
  const { expires } = user as { readonly expires?: unknown };
  const claims = { ...user, ...(expires !== undefined && { expires }) };
  for (let holder: unknown = user; holder !== null; holder = Object.getPrototypeOf(holder))
    for (const [name, { get, value, enumerable }] of Object.entries(
      Object.getOwnPropertyDescriptors(holder),
    )) {
      const isClaim = get !== undefined || (enumerable === true && typeof value !== 'function');
      if (isClaim && name !== '__proto__' && name !== 'expires' && !Object.hasOwn(claims, name))
        throw new TypeError(
          `the identity would lose ${name}, which is a getter or inherited: return a plain object`,
        );
    }
  return claims;
}
