const STRING = /'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`(?:[^`\\]|\\.)*`/;
const PART = new RegExp(`${STRING.source}|[\\w.:+-]+`, 'g');
const ESCAPE = /\\(x[\da-f]{2}|u[\da-f]{4}|.)/gi;
const CONTROLS: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' };

/** Reads a key in the notation in which the page shows it. Returns undefined if the text is not such a key. */
export function keyShownAs(text: string): unknown {
  const parts = (text.match(PART) ?? []).map(partOf);
  if (parts.includes(undefined)) return undefined;
  const shape = text.replace(PART, '_').replace(/\s/g, '');
  if (/^\[(_(,_)*)?\]$/.test(shape)) return parts;
  return shape === '_' ? parts[0] : undefined;
}

/** A number or a date counts only in its exact spelling, so that nothing is rounded to another row's key. */
function partOf(text: string): unknown {
  if (STRING.test(text)) return text.slice(1, -1).replace(ESCAPE, (_, code: string) => unescaped(code));
  if (text === 'true' || text === 'false') return text === 'true';
  if (text !== 'NaN' && `${Number(text)}` === text) return Number(text);
  const date = new Date(text);
  return date.toJSON() === text ? date : undefined;
}

function unescaped(code: string): string {
  return code.length > 1 ? String.fromCharCode(parseInt(code.slice(1), 16)) : (CONTROLS[code] ?? code);
}
