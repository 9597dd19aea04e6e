/** Pages of the manual in the language roff, with the macros of man(7). */

/** The longest line of a page. */
const WIDTH = 78;

/** roff prints other characters for these, or reads them as commands. */
const special = { '\\': 'rs', '-': '-', "'": 'aq', '`': 'ga', '^': 'ha', '~': 'ti', '"': 'dq' };

/** Writes text so that roff prints it as it is. */
export function verbatim(text) {
  return text.replace(/[\\\-'`^~"]|[^\t\n -~]/gu, (character) => {
    const name = special[character];
    if (name === '-') return '\\-';
    if (name !== undefined) return `\\(${name}`;
    return `\\[u${character.codePointAt(0).toString(16).toUpperCase().padStart(4, '0')}]`;
  });
}

/** A page of what the functions below return. @param chapter of the manual @param date as YYYY-MM-DD */
export function page(name, chapter, date, version, parts) {
  const title = `.TH ${verbatim(name.toUpperCase())} ${chapter} ${date} "Coterie ${verbatim(version)}"\n`;
  // Names of variables and options are not to be divided at the end of a line. The macros read this at the title.
  const whole = '.nr HY 0\n';
  // A heading begins a paragraph.
  return whole + title + '.ad l\n' + parts.join('').replace(/^(\.S[HS] .*\n)\.PP\n/gm, '$1');
}

export function heading(text) {
  return `.SH ${verbatim(text.toUpperCase())}\n`;
}

export function subheading(text) {
  return `.SS ${verbatim(text)}\n`;
}

/** @param text in which `words in backticks` are literal */
export function paragraph(text) {
  return `.PP\n${flow(text)}`;
}

/** A term and what it means, as in a list of options. */
export function entry(term, text) {
  return `.TP\n\\fB${verbatim(term)}\\fR\n${text === '' ? '\\&\n' : flow(text)}`;
}

/** Lines that stay as they are. */
export function literal(text) {
  const lines = text.split('\n').map((line) => guarded(verbatim(line)));
  return `.PP\n.RS 4\n.EX\n${lines.join('\n')}\n.EE\n.RE\n`;
}

/** Divides a text into lines. A sentence begins a new line, as roff expects it. */
function flow(text) {
  const lines = [''];
  for (const word of inline(text.replace(/\s+/g, ' ')).split(' ')) {
    const line = lines[lines.length - 1];
    if (line === '') lines[lines.length - 1] = word;
    else if (line.length + 1 + word.length > WIDTH || /[.?!]$/.test(line)) lines.push(word);
    else lines[lines.length - 1] = `${line} ${word}`;
  }
  return `${lines.map(guarded).join('\n')}\n`;
}

function inline(text) {
  return text
    .split(/`([^`]+)`/)
    .map((part, index) => (index % 2 === 1 ? `\\fB${verbatim(part)}\\fR` : verbatim(part)))
    .join('');
}

/** A dot at the beginning of a line would make a command of it. An apostrophe would too, but is escaped. */
function guarded(line) {
  return line.startsWith('.') ? `\\&${line}` : line;
}
