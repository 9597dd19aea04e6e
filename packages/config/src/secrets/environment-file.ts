const BLANK = /^\s*([#;]|$)/;
const ASSIGNMENT = /^\s*(?:export\s+)?([A-Za-z_]\w*)\s*=(.*)$/s;
const NAME = /^[A-Za-z_]\w*=/;

/**
 * Reads one variable a line, and returns each as `NAME=value`; or the number of the first line that is none. Unlike with
 * `util.parseEnv`, no line is skipped in silence, and a `#` within a password stays.
 */
export function parseEnvironment(text: string): string[] | number {
  const lines = text.split(/\r?\n/);
  const variables: string[] = [];
  for (const [i, line] of lines.entries()) {
    if (BLANK.test(line)) continue;
    const [, name, value] = ASSIGNMENT.exec(line) ?? [];
    if (value === undefined || endsWrappedBase64(line, lines[i - 1] ?? '')) return i + 1;
    variables.push(`${name}=${unquoted(value.trim())}`);
  }
  return variables;
}

/** The `NAME=` with which a text begins, or ''. */
export function assignedName(text: string): string {
  return NAME.exec(text)?.[0] ?? '';
}

/** The padding makes the last line of a wrapped key look like an assignment. */
function endsWrappedBase64(line: string, previous: string): boolean {
  const isPadded = line.length % 4 === 0 && /^[A-Za-z\d]+==?$/.test(line) && /[a-z]/.test(line);
  return isPadded && /^[A-Za-z\d+/]{64}$/.test(previous.slice(-64));
}

function unquoted(value: string): string {
  if (/^'[^']*'$/.test(value)) return value.slice(1, -1);
  const isQuoted = /^"[^"]*"$/.test(value.replaceAll(/\\./g, '_'));
  return isQuoted ? value.slice(1, -1).replaceAll(/\\(["\\$`])/g, '$1') : value;
}
