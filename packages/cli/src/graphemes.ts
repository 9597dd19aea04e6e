let segmenter: Intl.Segmenter | undefined;

/** Returns at most `length` UTF-16 code units from the start of a text, and never a part of a grapheme, such as an emoji. */
export function startOf(text: string, length: number): string {
  if (text.length <= length) return text;
  // Whether a grapheme begins at a position depends on nothing beyond the code point there.
  const graphemes = (segmenter ??= new Intl.Segmenter()).segment(text.slice(0, length + 2));
  return text.slice(0, graphemes.containing(length)!.index);
}
