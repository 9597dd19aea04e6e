import { type Injectable, type Plugin } from '@coterie/contract';
import { injectedParameters } from '@coterie/contract/host';
import type { PluginProblem } from './plugin-package.js';

/** Returns the classes of a plugin that a container constructs. */
export function classesOf({ engines, transports, frontEnds, provides }: Plugin): Injectable<unknown>[] {
  return [
    ...engines,
    ...Object.values(transports),
    ...frontEnds,
    ...provides.map(({ useClass }) => useClass),
  ];
}

/**
 * Finds the problems that keep the executive from constructing a class.
 * @param who the name of the class in the messages, which have no full stop
 */
export function parameterProblems(
  type: Injectable<unknown>,
  who: string,
): Pick<PluginProblem, 'code' | 'message'>[] {
  const parent = unaskedParent(type);
  if (parent !== undefined) {
    const message = `${who} has no constructor, and it inherits one from ${parent.name} that needs parameters with @inject`;
    return [{ code: 'COTERIE_E_INJECT_INHERITED', message }];
  }
  const named = injectedParameters(type);
  return Array.from({ length: Math.max(type.length, named.length) }, (_, index) => index)
    .filter((index) => named[index] === undefined)
    .map((index) => ({
      code: 'COTERIE_E_INJECT_PARAMETER',
      message: `parameter ${index} of the constructor of ${who} has no @inject(...)`,
    }));
}

/**
 * Returns the parent class whose constructor runs instead of one of `type`'s own, if it has parameters. Tokens belong
 * to the class whose constructor names them. Without this check the parameters would silently be undefined.
 */
function unaskedParent(type: Injectable<unknown>): Injectable<unknown> | undefined {
  for (let each = type; !hasConstructor(each);) {
    each = Object.getPrototypeOf(each) as Injectable<unknown>;
    if (each === Function.prototype) return undefined;
    if (injectedParameters(each).length > 0) return each;
  }
  return undefined;
}

/** A class's `length` cannot show this: it is 0 both without a constructor and with one that has no parameters. */
function hasConstructor(type: Injectable<unknown>): boolean {
  return /(?<![.\w$])constructor\s*\(/.test(Function.prototype.toString.call(type));
}
