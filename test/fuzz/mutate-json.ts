import { Mutator, texts } from '@coterie/test-support/hostile-input/mutate';
import type { Prng } from '@coterie/testkit';

const SCALAR = /"(?:\\.|[^"\\])*"|-?\d+|true|false|null/g;
const EDGE_VALUES = [
  ...[
    'null',
    'true',
    '0',
    '1',
    '2',
    '3',
    '-1',
    '-2',
    '-3',
    '-7',
    '-0',
    '0.5',
    '65536',
    '4294967295',
    '9007199254740993',
    '1e999',
  ],
  ...[
    '""',
    '"__proto__"',
    '"constructor"',
    '"a\\nb"',
    '"a\\tb"',
    '"\\u0000"',
    '"\\ud800"',
    '"\\uffff"',
    `"${'9'.repeat(1100)}"`,
  ],
  ...['[]', '[0]', '{}', '{"toString":1}', '{"__proto__":{"polluted":1}}', '['.repeat(120) + ']'.repeat(120)],
];
const words = texts(...EDGE_VALUES, ',', ':', '\n', '\t');
const mutator = new Mutator(4000);

/** Changes a text that contains JSON. Most results keep its syntax, so that they reach the checks behind the parser. */
export function mutateJson(random: Prng, seed: string, values: readonly string[] = []): Uint8Array {
  if (random.chance(0.25)) return mutator.next(random, { seeds: texts(seed), words });
  const scalars = seed.match(SCALAR) ?? [];
  const replacement = (): string => random.pick(random.chance(0.5) ? EDGE_VALUES : [...scalars, ...values]);
  return Buffer.from(
    seed.replace(SCALAR, (scalar) => (random.chance(1.5 / (scalars.length + 1)) ? replacement() : scalar)),
  );
}
