import { isMisdecoded } from '@coterie/contract/host';

const BLANK = /^\s*([#;]|$)/;
const ASSIGNMENT = /^\s*(?:export\s+)?([A-Za-z_]\w*)\s*=(.*)$/s;
const NAME = /^[A-Za-z_]\w*=/;
/** A line that is meant as a variable: a name without a value, or a name with dots or dashes. */
const MALFORMED = /^\s*(?:export\s+)?(?:[A-Z_][A-Z\d_]*\s*$|[A-Za-z_]\w*[.-][\w.-]*\s*=)/;
/** The padding at the end of wrapped base64 looks like an assignment. An empty variable rarely has such a name. */
const PADDING = /^(?:[A-Za-z\d]+==|(?=.*[a-z])(?=.*[A-Z\d])(?:[A-Za-z\d]{4})*[A-Za-z\d]{3}=)$/;
/** The text up to the closing quote, and the rest of that line. */
const CLOSING: Readonly<Record<string, RegExp | undefined>> = {
  '"': /^((?:[^"\\]|\\.)*)"(.*)$/s,
  "'": /^([^']*)'(.*)$/s,
};

/** Why a line may not mean what its author thinks. With the last three, systemd and dotenv read it differently. */
export type Doubt =
  | 'encoding'
  | 'skipped'
  | 'unquoted'
  | 'padding'
  | 'unclosed'
  | 'comment'
  | 'quotes'
  | 'backslash';

export interface Environment {
  /** Each as `NAME=value`. */
  readonly variables: readonly string[];
  /** The numbers of the lines in doubt. */
  readonly doubts: ReadonlyMap<Doubt, readonly number[]>;
}

/** Parses an environment file. Unlike `util.parseEnv`, it skips no line in silence, and keeps a `#` within a password. */
export function parseEnvironment(text: string): Environment {
  const lines = text.split(/\r\n?|\n/);
  const variables: string[] = [];
  const doubts = new Map<Doubt, number[]>();
  for (let at = 0; at < lines.length; at++) {
    let number = at + 1;
    if (BLANK.test(lines[at]!)) continue;
    const [, name, rest] = ASSIGNMENT.exec(lines[at]!) ?? [];
    let doubt: Doubt | undefined = isMisdecoded(lines[at]!) ? 'encoding' : 'skipped';
    if (rest !== undefined) {
      const read = valueAt(lines, at, rest.trimStart());
      variables.push(`${name}=${read.value}`);
      at = read.last;
      doubt = read.doubt ?? (/^\s+#/.test(rest) ? 'comment' : undefined);
      if (PADDING.test(lines[number - 1]!)) doubt = 'padding';
      if (isMisdecoded(read.value)) {
        doubt = 'encoding';
        while (!isMisdecoded(lines[number - 1]!)) number++;
      }
    }
    if (doubt !== undefined) (doubts.get(doubt) ?? doubts.set(doubt, []).get(doubt)!).push(number);
  }
  if (doubts.has('encoding'))
    return { variables: [], doubts: new Map([['encoding', doubts.get('encoding')!]]) };
  // If a file's only value continues without quotes, as a certificate may, its first line alone would be a wrong value.
  const isOnlyValue = /^\w+=(?!["'])/.test(text) && variables.slice(1).every((each) => /^\w+==?$/.test(each));
  const continued = doubts.get('skipped')?.find((number) => !MALFORMED.test(lines[number - 1]!));
  if (isOnlyValue && continued !== undefined)
    return { variables: [], doubts: new Map([['unquoted', [continued]]]) };
  return { variables, doubts };
}

/** The `NAME=` with which a text begins, or ''. */
export function assignedName(text: string): string {
  return NAME.exec(text)?.[0] ?? '';
}

/** Returns whether a quoted value contains assignments, so that its closing quote is probably missing. */
function takesInAssignments(parts: readonly string[]): boolean {
  return parts.slice(1).some((line) => /^(export\s+)?[A-Za-z_]\w*=[^=]/.test(line));
}

function doubtOfUnquoted(value: string): Doubt | undefined {
  if (/\s#/.test(value)) return 'comment';
  if (value.startsWith('`')) return 'quotes';
  return value.includes('\\') ? 'backslash' : undefined;
}

/** Reads the value that begins with `start`, the rest of a line. `last` is the index of its last line. */
function valueAt(
  lines: readonly string[],
  at: number,
  start: string,
): { value: string; last: number; doubt: Doubt | undefined } {
  const quote = start.charAt(0);
  const closing = CLOSING[quote];
  const asWritten = (doubt: Doubt | undefined) => ({ value: start.trimEnd(), last: at, doubt });
  if (closing === undefined) return asWritten(doubtOfUnquoted(start));
  const parts: string[] = [];
  for (let last = at; last < lines.length; last++) {
    const line = last === at ? start.slice(1) : lines[last]!;
    const [, inside, behind = ''] = closing.exec(line) ?? [];
    parts.push(inside ?? line);
    if (inside === undefined) continue;
    const hasComment = /^\s*#/.test(behind);
    if (behind.trim() !== '' && !hasComment) break;
    if (hasComment && last === at) return asWritten('comment');
    const value = parts.join('\n');
    const hasEscapes = quote === '"' && value.includes('\\');
    return {
      value: hasEscapes ? value.replaceAll(/\\(["\\$`])/g, '$1') : value,
      last,
      doubt: takesInAssignments(parts) ? 'unclosed' : hasEscapes ? 'backslash' : undefined,
    };
  }
  return asWritten('quotes');
}
