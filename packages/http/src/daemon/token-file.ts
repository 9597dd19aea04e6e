import { faultOf, type TokenEntry } from '../access/tokens.js';

const OPERATOR = 'operator=';
const COMMA_BEFORE_GRANT = /,(?=[a-z][a-z0-9-]+\.|$)/;
/** A token may contain any of these characters, so such a token is valid, but it is probably not what its owner has. */
const DOUBTFUL_TOKEN = /,|^(["']).*\1$/;
/** Such a name is valid too, but a token whose only grant has become part of the name is not restricted at all. */
const DOUBTFUL_OPERATOR = /,[^,=.]*\./;

/**
 * Reads lines of the form `TOKEN [operator=WHO] [NAME...] [# comment]`. Blanks or commas separate the names.
 * @param seen the tokens of the lines so far. A later line cannot widen their rights.
 * @param skipped gets each line that is left out, without its text, which may be a secret
 * @param doubted gets each line whose token or operator seems to include more than was meant, also without its text
 */
export function tokensIn(
  text: string,
  seen: Set<string>,
  skipped: (fault: string) => void,
  doubted?: (doubt: string) => void,
): TokenEntry[] {
  const tokens = new Set<TokenEntry>();
  text.split(/\r\n?|\n/).forEach((line, at) => {
    const [token, ...words] = line.replace(/(^|\s)#.*/s, '').match(/\S+/g) ?? [];
    if (token === undefined) return;
    const entry = entryOf(token, words);
    // A token twice in one file has always been accepted.
    if (tokens.has(entry)) return;
    const fault =
      faultOf(entry) ?? (seen.has(token) ? 'the token is listed with other rights too' : undefined);
    if (fault !== undefined) return skipped(`line ${at + 1}: ${fault}`);
    if (DOUBTFUL_TOKEN.test(token))
      doubted?.(`line ${at + 1}: a token extends to the first blank, so this one includes a comma or quotes`);
    if (typeof entry === 'object' && DOUBTFUL_OPERATOR.test(entry.operator ?? ''))
      doubted?.(
        `line ${at + 1}: the operator's name seems to include a grant, which has no effect there. Engine names are in lower case`,
      );
    seen.add(token);
    tokens.add(entry);
  });
  return [...tokens];
}

function entryOf(token: string, words: readonly string[]): TokenEntry {
  const [first, ...only] = words;
  if (first === undefined) return token;
  if (!first.startsWith(OPERATOR)) return { token, only: namesIn(words) };
  // An operator's name may contain commas, as in `cn=ada,ou=ops`. A comma ends it only before a grant or a blank.
  const [operator = '', ...attached] = first.slice(OPERATOR.length).split(COMMA_BEFORE_GRANT);
  const names = [...attached, ...only].filter((word) => word !== '');
  return { token, operator, ...(names.length > 0 && { only: namesIn(names) }) };
}

/** If there are only commas, they are returned as a name, which makes the line invalid. */
function namesIn(words: readonly string[]): readonly string[] {
  return words.join(',').match(/[^,]+/g) ?? words;
}
