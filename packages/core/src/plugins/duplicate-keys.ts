/** Yields the path of each key that an object of valid JSON has twice, in the three outermost levels. */
export function* duplicateKeys(text: string): Generator<readonly string[]> {
  const open: { keys: Set<string>; last: string }[] = [];
  for (const [token, key, colon] of text.matchAll(/"([^"\\]*(?:\\.[^"\\]*)*)"(\s*:)?|[{}]/gs)) {
    if (token === '{') open.push({ keys: new Set(), last: '' });
    else if (token === '}') open.pop();
    else if (colon !== undefined && open.length <= 3) {
      const object = open.at(-1)!;
      object.last = key!;
      if (object.keys.has(key!)) yield open.map(({ last }) => last);
      object.keys.add(key!);
    }
  }
}
