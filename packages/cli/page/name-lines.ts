const LINE = /.{1,12}$|.{1,11}[.-]|.{1,12}/g;
const segmenter = new Intl.Segmenter();

/** Breaks a name into lines of up to 12 graphemes, if possible after a dot or a hyphen. */
export function nameLines(name = ''): string[] {
  const graphemes = Array.from(segmenter.segment(name), ({ segment }) => segment);
  const shape = graphemes.map((each) => (each === '.' || each === '-' ? each : 'x')).join('');
  return (shape.match(LINE) ?? []).map(({ length }) => graphemes.splice(0, length).join(''));
}
