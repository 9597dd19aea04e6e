import { shown } from './shown.js';

/** The settings of a section, keyed by their names in corosync.conf. An array value holds subsections. */
export interface ConfSettings {
  readonly [key: string]: string | number | boolean | readonly ConfSettings[];
}

/** The input of the parser: the text of a corosync.conf, or sections that a program supplies instead of a file. */
export interface ConfSource {
  readonly text?: string;
  readonly sections?: Readonly<Record<string, ConfSettings>>;
  /** Whether the file was decoded as Latin-1, because it is not UTF-8. */
  readonly isLegacy?: boolean;
  /** The names of the sections that may contain secrets. Error messages never quote lines from these sections. */
  readonly secretSections?: readonly string[];
}

export interface ConfProblem {
  /** The kind of problem. The file is still usable after a `latin-1` problem, but not after the other kinds. */
  readonly kind: 'syntax' | 'utf-16' | 'latin-1';
  readonly line: number;
  readonly message: string;
}

export interface ConfEntry {
  readonly kind: 'entry';
  readonly key: string;
  readonly value: string;
  /** The line number, starting at 1. */
  readonly line: number;
}

export interface ConfSection {
  readonly kind: 'section';
  readonly name: string;
  /**
   * The line number of the opening brace, starting at 1. It is 0 for the root section, which represents the whole file.
   */
  readonly line: number;
  /** The line number of the closing brace. Absent if the section has no closing brace. */
  readonly endLine?: number;
  /** Entries and sections in the order of the file. */
  readonly items: (ConfEntry | ConfSection)[];
}

/** A line of corosync.conf has fewer bytes than this (the buffer of parse_section in coroparse.c). */
const LINE_LIMIT_BYTES = 511;
/** A key with its path has fewer characters than this (ICMAP_KEYNAME_MAXLEN). */
const PATH_LIMIT_CHARS = 255;
/** The assignment of an environment variable, whose value may be a password. */
const VARIABLE = /\b[A-Z][A-Z\d_]*=/;

/**
 * Parses a corosync.conf with the grammar of corosync's parse_section (coroparse.c). It never throws, and continues
 * after each error so that one run reports all of them. It also reports the errors that corosync finds only when it
 * stores a key: empty names, and characters that are invalid in a database key.
 */
export function parseConf(source: ConfSource): { root: ConfSection; problems: readonly ConfProblem[] } {
  const { text = '', sections = {} } = source;
  const parser = new Parser(source.isLegacy ?? false, source.secretSections ?? []);
  // `readFile(path, 'utf8')` keeps a byte order mark. A file without any line feed has the line ends of old Macs.
  const lines = text.replace(/^\ufeff/, '').split(text.includes('\n') ? '\n' : '\r');
  if (lines.at(-1) === '') lines.pop();
  lines.forEach((line, index) => parser.line(line, index + 1));
  for (const [name, settings] of Object.entries(sections)) parser.given(name, settings);
  return { root: parser.end(lines.length), problems: parser.problems };
}

/** Returns all direct subsections of `parent` that have this name. */
export function confSections(parent: ConfSection, name: string): ConfSection[] {
  return parent.items.filter((item): item is ConfSection => item.kind === 'section' && item.name === name);
}

/**
 * Returns the value of a setting in the given sections, which usually share one name, or undefined if it is not set. If
 * it is set several times, the last value is returned.
 */
export function confValue(sections: readonly ConfSection[], key: string): string | undefined {
  const items = sections.flatMap((section) => section.items);
  return items.findLast((item): item is ConfEntry => item.kind === 'entry' && item.key === key)?.value;
}

interface Open {
  readonly section: ConfSection & { endLine?: number };
  /** The number of characters in the path of the section. */
  readonly path: number;
  readonly hasSecrets: boolean;
}

class Parser {
  readonly problems: ConfProblem[] = [];
  private readonly root: ConfSection = { kind: 'section', name: '', line: 0, items: [] };
  private readonly open: Open[] = [{ section: this.root, path: 0, hasSecrets: false }];
  /** What messages show in place of the line, if it has the shared key or may have another secret. */
  private mask: string | undefined;
  /** Given sections have no lines, so their items are numbered instead. */
  private givenItems = 0;
  private hasNul = false;

  /** The parameters are as in {@link ConfSource}. */
  constructor(
    private readonly isLegacy: boolean,
    private readonly secretSections: readonly string[],
  ) {}

  line(raw: string, line: number): void {
    if (raw.length * 3 >= LINE_LIMIT_BYTES && Buffer.byteLength(raw) >= LINE_LIMIT_BYTES) {
      this.syntax(
        line,
        `the line has ${Buffer.byteLength(raw)} bytes; at most ${LINE_LIMIT_BYTES - 1} are allowed`,
      );
      return;
    }
    const text = trimBlanks(raw.endsWith('\r') ? raw.slice(0, -1) : raw);
    if (text === '' || text.startsWith('#')) return;
    const mayHaveSecret = this.innermost.hasSecrets || this.secretSections.includes(/^[\w-]*/.exec(text)![0]);
    const secretSetting = /^(key|environment)\b/.exec(text)?.[0];
    const isHidden = mayHaveSecret || VARIABLE.test(text);
    this.mask = secretSetting ? `"${secretSetting} ..."` : isHidden ? '"(hidden)"' : undefined;
    if (text.includes('\0')) {
      const message = 'the file has NUL characters, as if it were saved as UTF-16; save it as UTF-8.';
      if (!this.hasNul) this.problems.push({ kind: 'utf-16', line, message });
      this.hasNul = true;
      return;
    }
    if (this.isLegacy && /[^\0-\x7f]/.test(text)) {
      const message = `the file is not in UTF-8, so this line was read as Latin-1: ${this.shown(text)}.`;
      this.problems.push({ kind: 'latin-1', line, message });
    }
    const brace = text.indexOf('{');
    const colon = text.indexOf(':');
    if (hasBraceInValue(text)) this.braceInValue(text.slice(0, colon), line);
    else if (brace >= 0) this.sectionStart(text, brace, line);
    else if (colon >= 0)
      this.entry(trimBlanks(text.slice(0, colon)), trimBlanks(text.slice(colon + 1)), line);
    else if (text.includes('}')) this.sectionEnd(text, line);
    else this.syntax(line, `${this.shown(text)} is neither "section {" nor "key: value" nor "}"`);
  }

  /** Takes a section that a program has given. */
  given(name: string, settings: ConfSettings): void {
    this.begin(name, ++this.givenItems);
    for (const [key, value] of Object.entries(settings)) {
      if (typeof value === 'object') {
        for (const inner of value) this.given(key, inner);
        continue;
      }
      const text = typeof value === 'boolean' ? (value ? 'yes' : 'no') : trimBlanks(`${value}`);
      if (/[\0\n\r]/.test(text))
        this.syntax(this.givenItems + 1, `${name}.${key} has a character that settings cannot have`);
      this.entry(key, text, ++this.givenItems);
    }
    this.open.pop();
  }

  /** @param last the number of the last line */
  end(last: number): ConfSection {
    for (const { section } of this.open.slice(1)) {
      this.syntax(last, `the closing brace of "${section.name} {" in line ${section.line} is missing`);
    }
    return this.root;
  }

  private sectionStart(text: string, brace: number, line: number): void {
    // A key may contain a brace, and must not become the name of a section.
    const name =
      this.mask !== undefined && !/^[\w.-]+[ \t]*\{$/.test(text)
        ? 'key'
        : text.slice(0, brace).replace(/[ \t:]+$/, '');
    const behind = trimBlanks(text.slice(brace + 1));
    if (behind !== '')
      this.syntax(
        line,
        `the text ${this.shown(behind)} follows the opening brace; it needs a line of its own`,
      );
    this.begin(name, line);
  }

  private begin(name: string, line: number): void {
    if (name === '') this.syntax(line, 'there is no section name before the opening brace');
    const path = this.check(name, line);
    const section: ConfSection = { kind: 'section', name, line, items: [] };
    this.innermost.section.items.push(section);
    this.open.push({
      section,
      path,
      hasSecrets: this.innermost.hasSecrets || this.secretSections.includes(name),
    });
  }

  private braceInValue(key: string, line: number): void {
    this.syntax(
      line,
      `the value of ${shown(trimBlanks(key))} contains "{", which always begins a section. ` +
        (this.innermost.hasSecrets
          ? 'Put it into a file, and write "NAME_file: PATH".'
          : 'Write $NAME for ${NAME}, or put the command into a script.'),
    );
  }

  private entry(key: string, value: string, line: number): void {
    if (key === '') {
      this.syntax(line, 'there is no key before the colon');
      return;
    }
    this.check(key, line);
    this.innermost.section.items.push({ kind: 'entry', key, value, line });
  }

  private sectionEnd(text: string, line: number): void {
    if (text !== '}')
      this.syntax(line, `the closing brace needs a line of its own; this line is ${this.shown(text)}`);
    if (this.open.length > 1) this.open.pop()!.section.endLine = line;
    else this.syntax(line, 'this closing brace has no opening brace');
  }

  /** Reports names that no database key can have. Returns the length of the whole path. */
  private check(name: string, line: number): number {
    const outer = this.innermost.path;
    if (outer + name.length + 1 >= PATH_LIMIT_CHARS) {
      this.syntax(
        line,
        `the path of ${this.shown(name)} is too long: ${PATH_LIMIT_CHARS - 2} characters are allowed`,
      );
    }
    const bad = /[^A-Za-z0-9._\-/:]/u.exec(name);
    if (bad) {
      const code = (bad[0].codePointAt(0) as number).toString(16).toUpperCase().padStart(4, '0');
      const what = /[\x21-\x7e]/.test(bad[0]) ? `"${bad[0]}"` : `U+${code}`;
      this.syntax(line, `${this.shown(name)} contains ${what}; names have only A-Z a-z 0-9 . _ - / :`);
    }
    return outer === 0 ? name.length : outer + 1 + name.length;
  }

  private shown(text: string): string {
    return this.mask ?? shown(text);
  }

  private get innermost(): Open {
    return this.open.at(-1) as Open;
  }

  private syntax(line: number, message: string): void {
    this.problems.push({ kind: 'syntax', line, message });
  }
}

/** True for `key: value` with an opening brace in the value. `section: {` begins a section. */
function hasBraceInValue(text: string): boolean {
  const value = /^[^ \t:{}]+[ \t]*:(.*)$/.exec(text)?.[1] ?? '';
  return value.includes('{') && trimBlanks(value) !== '{' && /[ \t]|^\{/.test(value);
}

/**
 * Removes blanks and tabs at both ends. Non-breaking blanks come from web pages, and corosync accepts them since
 * 3.1.8.
 */
function trimBlanks(text: string): string {
  let from = 0;
  let to = text.length;
  while (from < to && isBlank(text.charCodeAt(from))) from++;
  while (to > from && isBlank(text.charCodeAt(to - 1))) to--;
  return text.slice(from, to);
}

function isBlank(code: number): boolean {
  return code === 0x20 || code === 0x09 || code === 0xa0;
}
