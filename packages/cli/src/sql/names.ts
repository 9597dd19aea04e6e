/** A C string ends at NUL, and UTF-8 cannot hold half a surrogate pair. */
const UNUSABLE = /[\0\p{Surrogate}]/gu;

/** SQLite ignores the case of ASCII letters in names. */
export function folded(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
}

export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export function quotedText(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

/**
 * Returns names that SQLite can tell apart. Of those that it would confuse, each gets a number, so that a statement with
 * the ambiguous name fails. The numbers follow the order of the names' characters, and so do not depend on that of rows.
 */
export function distinctNames(names: readonly string[], reserved: readonly string[] = []): string[] {
  const usable = names.map((name) => name.replace(UNUSABLE, '_'));
  const uses = new Map<string, number>();
  for (const name of [...reserved, ...usable].map(folded)) uses.set(name, (uses.get(name) ?? 0) + 1);
  const confused = [...names.keys()].filter((at) => uses.get(folded(usable[at]!))! > 1);
  for (const at of confused.sort((a, b) => Number(names[a]! > names[b]!) - Number(names[a]! < names[b]!))) {
    let number = 1;
    while (uses.has(folded(`${usable[at]}_${number}`))) number++;
    usable[at] += `_${number}`;
    uses.set(folded(usable[at]!), 1);
  }
  return usable;
}
