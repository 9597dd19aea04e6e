/** Strings, and regular expressions that are tested at once. */
const LITERALS = /'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|\/(?:\\.|[^/\\\s])+\/[a-z]*(?=\.test\()/g;
/** Parameters without a default, and local variables. */
const DECLARATIONS =
  /(?:\([^()=]*\)|[\w$]+)\s*=>|function\b[^(]*\([^()=]*\)|\b(?:const|let|var)\s+(?:[\w$]+|\{[^}=]*\})/g;
/** A name that is not the name of a property. */
const NAMES = /(?<![\p{ID_Continue}$]|(?<!\.\.)\.)[\p{ID_Start}_$][\p{ID_Continue}$]*/gu;
const KEYWORDS = /^(return|if|else|for|of|in|new|typeof|instanceof|true|false|null|undefined|void)$/;

/**
 * Whether a function may refer to a variable around it, whose value no digest of its source covers. This is no parser:
 * a doubtful name counts, because that only costs a scan.
 */
export function usesOuterVariable(rule: unknown): boolean {
  if (typeof rule !== 'function') return false;
  const source = Function.prototype.toString.call(rule).replace(LITERALS, '0');
  const own = new Set(source.match(DECLARATIONS)?.join().match(NAMES));
  const isBuiltIn = (name: string): boolean =>
    KEYWORDS.test(name) || (/^[A-Z]/.test(name) && name in globalThis);
  return source.match(NAMES)?.some((name) => !own.has(name) && !isBuiltIn(name)) === true;
}
