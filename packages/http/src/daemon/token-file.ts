import { faultOf, type Token } from '../access/tokens.js';

/**
 * Reads lines of the form `TOKEN [NAME...] [# comment]`.
 * @param seen the tokens of the lines so far. A later line cannot widen their rights.
 * @param skipped gets each line that is left out, without its text, which may be a secret
 */
export function tokensIn(text: string, seen: Set<string>, skipped: (fault: string) => void): Token[] {
  const tokens = new Set<Token>();
  text.split(/\r\n?|\n/).forEach((line, at) => {
    const [token, ...only] = line.replace(/(^|\s)#.*/s, '').match(/\S+/g) ?? [];
    if (token === undefined) return;
    const entry = only.length === 0 ? token : { token, only };
    // A token twice in one file has always been accepted.
    if (tokens.has(entry)) return;
    const fault =
      faultOf(entry) ?? (seen.has(token) ? 'the token is listed with other rights too' : undefined);
    if (fault !== undefined) return skipped(`line ${at + 1}: ${fault}`);
    seen.add(token);
    tokens.add(entry);
  });
  return [...tokens];
}
