import { attempt } from './attempt.js';

const MASK = '(redacted)';
/** Shorter texts occur in almost any message. */
const MIN_CHARS = 4;
/** Beyond it the oldest are forgotten, so that rotation does not slow the log down. */
const MAX_SECRETS = 1000;
const MAX_CAUSES = 10;
/** Errors are truncated at this length or more, also in processes that do not know the secrets. */
const TRUNCATED_CHARS = 500;

/** Removes the values of secret settings from diagnostics, where the errors of libraries tend to quote them. */
export class Redactor {
  /** The text that replaces a secret. */
  static readonly mask = MASK;
  // Private at run time, so that an inspected configuration does not show them.
  #secrets: readonly string[] = [];
  /** The longest first, because one may contain another. */
  #spellings: readonly string[] = [];

  constructor(secrets: readonly string[] = []) {
    this.#learn(secrets);
  }

  /** Adds the secrets of a later configuration. The earlier ones stay: open connections still have them. */
  absorb(later: Redactor): this {
    this.#learn(later.#secrets);
    return this;
  }

  readonly text = (text: string): string => {
    const redacted = this.#spellings.reduce((rest, spelling) => rest.replaceAll(spelling, MASK), text);
    return text.length < TRUNCATED_CHARS ? redacted : this.#spellings.reduce(maskPrefixes, redacted);
  };

  /** Redacts a piece of a line that was cut after the piece `before`, perhaps in the middle of a secret. */
  continuation(before: string, text: string): string {
    let covered = 0;
    for (const secret of this.#spellings)
      for (let cut = 1; secret.length - cut > covered; cut++) {
        const head = secret.slice(Math.max(0, cut - before.length), cut);
        if (before.endsWith(head) && text.startsWith(secret.slice(cut, cut + text.length)))
          covered = secret.length - cut;
      }
    return (covered > 0 ? MASK : '') + this.text(text.slice(covered));
  }

  /** For a replacer of `JSON.stringify`: redacts a string, or the keys of an object. */
  jsonMember(member: unknown): unknown {
    if (typeof member === 'string') return this.text(member);
    if (this.#spellings.length === 0 || typeof member !== 'object' || member === null) return member;
    if (Array.isArray(member) || Object.keys(member).every((key) => this.text(key) === key)) return member;
    return Object.fromEntries(Object.entries(member).map(([key, value]) => [this.text(key), value]));
  }

  /** Redacts an error and its causes in place, so that it keeps its class, and throws it. */
  readonly rethrow = (error: unknown): never => {
    let each = error;
    for (let depth = 0; each instanceof Error && depth < MAX_CAUSES; each = each.cause, depth++)
      for (const key of Object.getOwnPropertyNames(each)) {
        const value: unknown = Reflect.get(each, key);
        if (typeof value === 'string') Reflect.set(each, key, this.text(value));
      }
    throw typeof error === 'string' ? this.text(error) : error;
  };

  #learn(secrets: readonly string[]): void {
    this.#secrets = [...new Set([...secrets, ...this.#secrets])].slice(0, secrets.length + MAX_SECRETS);
    const spellings = new Set(this.#secrets.flatMap(partsOf).flatMap(spellingsOf));
    this.#spellings = [...spellings].sort((a, b) => b.length - a.length);
  }
}

/** Masks each beginning of a secret after which the text or its sentence ends, as it does after a truncation. */
function maskPrefixes(text: string, secret: string): string {
  const head = secret.slice(0, MIN_CHARS);
  let masked = '';
  let copied = 0;
  for (let at = text.indexOf(head), end; at >= 0; at = text.indexOf(head, end)) {
    for (end = at + head.length; end < text.length && text[end] === secret[end - at];) end++;
    if (!/^[\s.,;)]?$/.test(text.charAt(end))) continue;
    masked += text.slice(copied, at) + MASK;
    copied = end;
  }
  return masked + text.slice(copied);
}

/** A message may quote one line of a key, or only the password of a connection string. */
function partsOf(secret: string): string[] {
  const passwords = [
    attempt(() => new URL(secret).password) ?? '',
    // A URL is often invalid precisely because its password has a character that is not escaped.
    /:\/\/[^:/]*:(.*)@/.exec(secret)?.[1] ?? '',
    ...Array.from(secret.matchAll(/(?:password|pwd|secret|token|key)=([^\s&;]+)/gi), ([, value]) => value!),
  ];
  const decoded = passwords.map((password) => attempt(() => decodeURIComponent(password)) ?? '');
  const lines = secret.split('\n').map((line) => line.trim());
  return [secret, ...lines, ...passwords, ...decoded].filter(({ length }) => length >= MIN_CHARS);
}

/** As it is, and as JSON, `util.inspect` and URLs escape it. */
function spellingsOf(text: string): string[] {
  const json = JSON.stringify(text).slice(1, -1);
  const inspected = json.replaceAll('\\"', '"');
  const { password } = Object.assign(new URL('a://b'), { password: text });
  const encoded = attempt(() => encodeURIComponent(text)) ?? text;
  return [text, json, inspected, inspected.replaceAll("'", "\\'"), password, encoded];
}
