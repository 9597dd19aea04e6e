import type { Logger } from '../ports/runtime.js';

/** Control characters, line separators, and what changes the direction of text. */
const UNPRINTABLE = /[\u0000-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;

/** Errors and handlers quote their callers. That text must not begin a line of the log, or control a terminal. */
export function printableLogger(log: Logger): Logger {
  const at =
    (level: Exclude<keyof Logger, 'enabled'>): Logger['info'] =>
    (message, fields) =>
      log[level](printable(String(message)), fields && (escaped(fields, 0) as typeof fields));
  return {
    error: at('error'),
    warn: at('warn'),
    info: at('info'),
    debug: at('debug'),
    trace: at('trace'),
    enabled: (level) => log.enabled(level),
  };
}

const MAX_DEPTH = 8;

function escaped(value: unknown, depth: number): unknown {
  if (typeof value === 'string') return printable(value);
  if (typeof value !== 'object' || value === null) return value;
  if (depth === MAX_DEPTH) return '…';
  if (Array.isArray(value)) return value.map((item) => escaped(item, depth + 1));
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [printable(key), escaped(item, depth + 1)]),
  );
}

function printable(text: string): string {
  return text.replace(UNPRINTABLE, (character) => {
    const hex = character.charCodeAt(0).toString(16).padStart(2, '0');
    return character === '\n' ? '\\n' : hex.length === 2 ? `\\x${hex}` : `\\u${hex}`;
  });
}
