const BLANK = /^\s*([#;]|$)/;
const ASSIGNMENT = /^\s*(?:export\s+)?([A-Za-z_]\w*)\s*=(.*)$/s;
const NAME = /^[A-Za-z_]\w*=/;
/** A line that is meant as a variable: a name without a value, or a name with dots or dashes. */
const MALFORMED = /^\s*(?:export\s+)?(?:[A-Z_][A-Z\d_]*\s*$|[A-Za-z_]\w*[.-][\w.-]*\s*=)/;
const INI_SECTION = /^\s*\[[^\]]+\]\s*$/;
/** The last 60 characters of a wrapped line of base64, which is rarely shorter. Mixed case rules out hexadecimal. */
const WRAPPED = /^(?=.*[a-z])(?=.*[A-Z])[A-Za-z\d+/]{60}$/;
/** The text up to the closing quote, and the rest of that line. */
const CLOSING: Readonly<Record<string, RegExp | undefined>> = {
  '"': /^((?:[^"\\]|\\.)*)"(.*)$/s,
  "'": /^([^']*)'(.*)$/s,
};

/** Why a line may not mean what its author thinks. With the last three, systemd and dotenv read it differently. */
export type Doubt = 'skipped' | 'whole' | 'unclosed' | 'comment' | 'quotes' | 'backslash';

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
    const number = at + 1;
    if (BLANK.test(lines[at]!)) continue;
    const [, name, rest] = ASSIGNMENT.exec(lines[at]!) ?? [];
    let doubt: Doubt | undefined = 'skipped';
    if (rest !== undefined && !endsWrappedBase64(lines, at)) {
      const read = valueAt(lines, at, rest.trimStart());
      variables.push(`${name}=${read.value}`);
      at = read.last;
      doubt = read.doubt ?? (/^\s+#/.test(rest) ? 'comment' : undefined);
    }
    if (doubt !== undefined) (doubts.get(doubt) ?? doubts.set(doubt, []).get(doubt)!).push(number);
  }
  const skipped = doubts.get('skipped') ?? [];
  const continued = skipped.find(
    (number) => !MALFORMED.test(lines[number - 1]!) || endsBase64(lines, number - 1),
  );
  const isWhole =
    NAME.test(text) &&
    skipped.length > 0 &&
    (variables.length === 1 && continued !== undefined
      ? !isQuoted(text, variables[0]!)
      : isIni(lines, variables));
  // A file with one unquoted value of several lines, such as a certificate, is that variable.
  return isWhole
    ? { variables: [text], doubts: new Map([['whole', [continued ?? skipped[0]!]]]) }
    : { variables, doubts };
}

/** Whether the first value begins an INI text, whose settings only look like further variables. */
function isIni([head = '', ...rest]: readonly string[], variables: readonly string[]): boolean {
  const inline = head.slice(assignedName(head).length);
  const [first = '', ...more] = [inline, ...rest].filter((line) => !BLANK.test(line));
  const hasMoreSections = more.some((line) => INI_SECTION.test(line));
  if (INI_SECTION.test(inline) && hasMoreSections) return true;
  const begins = INI_SECTION.test(first) || (hasMoreSections && ASSIGNMENT.test(inline));
  return begins && !variables.slice(1).some((variable) => /^[A-Z_][A-Z\d_]*=/.test(variable));
}

/** The `NAME=` with which a text begins, or ''. */
export function assignedName(text: string): string {
  return NAME.exec(text)?.[0] ?? '';
}

/** Whether the first variable of a text has lost its quotes. */
function isQuoted(text: string, variable: string): boolean {
  const start = assignedName(text).length;
  return text[start]! in CLOSING && variable[start] !== text[start];
}

/** Returns whether this line ends a wrapped key, whose padding makes it look like an assignment. */
function endsWrappedBase64(lines: readonly string[], at: number): boolean {
  const [previous = '', line = '', next = ''] = [lines[at - 1], lines[at], lines[at + 1]];
  if (!/^[A-Za-z\d]+==?$/.test(line)) return false;
  // `ABC=` may be an empty variable. Lower case, a second `=`, or pure base64 in the line before rules that out.
  if (endsBase64(lines, at) && (/[a-z]|==/.test(line) || !previous.includes('='))) return true;
  const isPadded = line.length % 4 === 0 && /[a-z]/.test(line);
  return next.startsWith('-----END') || (isPadded && /^[A-Za-z\d+/]{64}$/.test(previous.slice(-64)));
}

function endsBase64(lines: readonly string[], at: number): boolean {
  const [previous = '', line = ''] = [lines[at - 1], lines[at]];
  return line.length % 4 === 0 && /^[A-Za-z\d+/]+=*$/.test(line) && WRAPPED.test(previous.slice(-60));
}

/** Whether a quoted value contains assignments, so that its closing quote is probably missing. PEM and INI may. */
function takesInAssignments(parts: readonly string[]): boolean {
  if (/^\s*(-----BEGIN|\[)/.test(parts.join('\n'))) return false;
  return parts.some(
    (line, at) => at > 0 && /^(export\s+)?[A-Za-z_]\w*=/.test(line) && !endsWrappedBase64(parts, at),
  );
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
