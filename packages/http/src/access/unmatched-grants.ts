import type { EngineDescription } from '@coterie/sdk/define';
import { oneLine } from '@coterie/sdk/portable';
import type { EngineAddress } from '../served-engine.js';
import type { Tokens } from './tokens.js';

const MAX_WARNINGS = 10;

/**
 * Warns about each name in the restrictions of the tokens that no request can match.
 * @param describe is called only for an engine that a token names. If it fails, that engine's names are not checked.
 */
export async function warnOfUnmatchedGrants(
  tokens: Tokens,
  engines: readonly EngineAddress[],
  describe: (engine: EngineAddress) => Promise<EngineDescription | undefined>,
  warn: (text: string) => void,
): Promise<void> {
  const descriptions = new Map<EngineAddress, EngineDescription | undefined>();
  const faultOf = async (grant: string, isReadOnly: boolean): Promise<string | undefined> => {
    const [prefix = ''] = grant.split('.', 1);
    const engine = engines.find(({ name }) => name === prefix);
    // The rest is not shown, because the word may be a second token on the same line.
    if (engine === undefined) return `the engine ${prefix.slice(0, 12)}, which is not served over HTTP`;
    if (!descriptions.has(engine)) descriptions.set(engine, await describe(engine).catch(() => undefined));
    const known = descriptions.get(engine);
    const name = grant.slice(prefix.length + 1);
    if (!known || known.queries.includes(name) || known.events.some((event) => name === `events.${event}`))
      return undefined;
    if (!known.commands.includes(name)) return `${grant}, but ${prefix} has no such command, query or event`;
    return isReadOnly ? `the command ${grant}, but is read-only` : undefined;
  };
  let count = 0;
  for (const { only = [], access, operator } of tokens.all)
    for (const grant of only) {
      const fault = await faultOf(grant, access === 'read');
      if (fault !== undefined && ++count <= MAX_WARNINGS)
        warn(`COTERIE_W_HTTP_GRANT: the token of ${operator} names ${oneLine(fault)}`);
    }
}
