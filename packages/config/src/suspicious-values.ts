import type { SectionSchema } from './configuration.js';
import type { Entry } from './corosync-conf.js';
import { integerFromText } from './integer.js';
import type { Problems } from './problems.js';

/** Warns of habits from other formats, by `x-syntax` and `x-warn-below`. It quotes no text, which may be a password. */
export function warnOfSuspiciousValue(
  setting: string,
  { value, line }: Entry,
  { 'x-syntax': syntax, 'x-warn-below': lowest }: SectionSchema,
  problems: Problems,
): void {
  const warn = (what: string): void =>
    problems.warning('COTERIE_W_CONFIG_SUSPICIOUS', line, `${setting} ${what}`);
  // In a command, the shell removes a comment.
  if ((syntax === 'path' || syntax === 'variable') && /\s#/.test(value))
    problems.warning(
      'COTERIE_W_CONFIG_COMMENT',
      line,
      `the text from "#" on is part of the value of ${setting}. Write comments on lines of their own.`,
    );
  if (syntax === 'command' && /^("(\\.|[^"\\])*"|'[^']*')(?=\s+#|$)/.exec(value)?.[0].includes(' '))
    warn(
      'is in quotes, so the shell takes all of it for the name of a program. Remove them, or write "exec" before a path with spaces.',
    );
  if (syntax === 'variable' && /^\w+=("[^"]*"|'[^']*')$/.test(value))
    warn('has a value in quotes, and the program gets these too. Remove them.');
  const time = Number(integerFromText(value));
  if (typeof lowest === 'number' && time > 0 && time < lowest)
    warn(`is only ${time} milliseconds. For ${time} s, write ${time * 1000}.`);
}
