import { distance } from 'fastest-levenshtein';

/** ` Did you mean "token"?` if one of the names is similar enough, otherwise an empty text. */
export function didYouMean(name: string, known: Iterable<string>): string {
  const meant = closestName(name, known);
  return meant === undefined ? '' : ` Did you mean "${meant}"?`;
}

/** Returns the most similar of the known names, or undefined if none is similar enough. */
export function closestName(name: string, known: Iterable<string>): string | undefined {
  let best: string | undefined;
  let least = Math.min(3, Math.ceil(name.length / 3)) + 1;
  for (const candidate of known) {
    const edits = distance(name.toLowerCase(), candidate.toLowerCase());
    if (edits < least) {
      least = edits;
      best = candidate;
    }
  }
  return best;
}
