import { createHash } from 'node:crypto';
import type { Description } from './description.js';
import type { Part, Rules } from './structure.js';

/**
 * Returns a hash of the rules of all parts, which does not depend on whether equal parts are one object or several.
 *
 * The parts may form cycles, so each round hashes a part with the hashes that its own parts had in the round before. Once
 * a round tells no further parts apart, the hashes determine the whole graph.
 */
export function digestOfRules({ root, parts }: Description): string {
  let hashes = new Map<Part, string>();
  for (let count = 0; ;) {
    const earlier = hashes;
    hashes = new Map(parts.map((part) => [part, hashOf(textOf(part.rules, earlier))]));
    const distinct = new Set(hashes.values());
    if (distinct.size === count) return hashOf([hashes.get(root), ...[...distinct].sort()].join());
    count = distinct.size;
  }
}

export function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('base64');
}

function textOf(rules: Rules, hashes: ReadonlyMap<Part, string>): string {
  if (typeof rules === 'string') return rules;
  if ('rules' in rules) return `#${hashes.get(rules) ?? ''}`;
  const texts = Array.from(rules, (each) => textOf(each, hashes));
  return Array.isArray(rules) ? `[${texts.join()}]` : `{${texts.sort().join()}}`;
}
