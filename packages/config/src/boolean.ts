/** Returns undefined if the text is no boolean. */
export function booleanFromText(text: string): boolean | undefined {
  if (/^(yes|on|true|1)$/i.test(text)) return true;
  return /^(no|off|false|0)$/i.test(text) ? false : undefined;
}
