import { isMisdecoded, NOT_TEXT } from '@coterie/sdk/host';
import { faultOf, type TokenEntry } from '../access/tokens.js';

/**
 * Without separators, quotes and dots, neither a grant nor an operator can pass for a token or for a part of one. The
 * lookahead excludes a ruler such as `-----`, and a placeholder such as `$NAME`, which anybody could guess.
 */
const TOKEN = /^(?![$%@]\w+[%@]?$|[^a-zA-Z\d]*$)[\w~+/!#$%&*?@^-]+=*$/;
/** Such words are a label, or the end of a wrapped comment. Random text has this form practically never. */
const WORDS = /^([A-Z]?[a-z]+|[A-Z]+)([-_/]([A-Z]?[a-z]+|[A-Z]+))+$/;
/** A name, a path without dots, or a distinguished name such as `cn=ada,ou=ops`. None can hide a grant. */
const OPERATOR = /^(?:[\w@.+-]+|[\w@:/+-]+|\w+=[\w@.-]+(?:,\w+=[\w@.-]+)*)$/;
const OPERATOR_AND_REST = /^operator=((?:[^ ,]*=[^ ,]*,(?=\w+=))*[^ ,]*)(.*)$/;
const GRANT = /^[a-z][a-z0-9-]+\.[^;]+$/;

/** A valid line. */
interface Line {
  readonly token: string;
  readonly operator?: string;
  readonly only?: readonly string[];
}

/**
 * Reads lines of the form `TOKEN [operator=WHO] [GRANT...] [# comment]`. Blanks or commas separate the grants. Any other
 * line grants nothing. It also voids the line before it, whose token it may have been meant to restrict.
 * @param seen the tokens of the lines so far. A later line cannot widen their rights.
 * @param refused gets each line that is left out, without its text, which may be a secret
 */
export function tokensIn(text: string, seen: Set<string>, refused: (fault: string) => void): TokenEntry[] {
  const valid = new Map<string, Line>();
  let previous: { readonly token: string; readonly number: number } | undefined;
  for (const [at, written] of text.split(/\r\n?|\n/).entries()) {
    const words = written.replace(/(^|\s)#.*/s, '').match(/\S+/g);
    if (words === null) continue;
    const number = at + 1;
    const line = parse(words);
    if (typeof line === 'string') {
      const voided =
        previous && `. Line ${previous.number} is void too, because line ${number} may continue it`;
      refused(`line ${number}: ${line}${voided ?? ''}`);
      if (previous !== undefined) valid.delete(previous.token);
      previous = undefined;
      continue;
    }
    const { token } = line;
    previous = { token, number };
    const earlier = valid.get(token);
    if (!seen.has(token)) valid.set(token, line);
    else if (earlier === undefined || !isBare(earlier) || !isBare(line)) {
      refused(`line ${number}: the token is listed with other rights too`);
      // The later line was evidently meant to restrict the token.
      if (line.only !== undefined && earlier?.only === undefined) valid.delete(token);
    }
    seen.add(token);
  }
  return Array.from(valid.values(), entryOf);
}

/** Returns the line, or what is wrong with it. */
function parse(words: readonly string[]): Line | string {
  if (words.some(isMisdecoded)) return `it ${NOT_TEXT}`;
  const [token = '', ...others] = words;
  if (!TOKEN.test(token) || WORDS.test(token))
    return 'it does not begin with a token and a blank. A token is random text, and not a series of words. It has no dots, commas, semicolons or quotes. Generate one with "openssl rand -hex 32"';
  const afterToken = others.join(' ');
  const [, operator, grants = afterToken] = OPERATOR_AND_REST.exec(afterToken) ?? [];
  if (operator !== undefined && !OPERATOR.test(operator))
    return "an operator's name consists of letters, digits and _@.+-, and a blank follows it";
  // A comma without any grant announces a list that is missing.
  const only = grants === '' ? undefined : (grants.match(/[^ ,]+/g) ?? [grants]);
  if (only?.every((grant) => GRANT.test(grant)) === false)
    return "the names of a token are ENGINE.METHOD or ENGINE.events.EVENT, with the engine's name in lower case, and with blanks or commas between them";
  const line = { token, ...(operator !== undefined && { operator }), ...(only && { only }) };
  return faultOf(entryOf(line)) ?? line;
}

function isBare({ operator, only }: Line): boolean {
  return operator === undefined && only === undefined;
}

function entryOf(line: Line): TokenEntry {
  return isBare(line) ? line.token : (line as TokenEntry);
}
