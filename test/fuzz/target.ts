import type { Prng } from '@coterie/testkit';
import type { Source } from './source.js';

/** A part of the project that takes input from outside, with a generator of hostile input. */
export interface Target {
  readonly name: string;
  /** Describes the inputs in a few words. */
  readonly about: string;
  /** Number of inputs in a full campaign. */
  readonly inputs: number;
  /** Largest number of inputs in one run. */
  readonly length: number;
  /** Whether the target forgets each input. Otherwise a failure can need all inputs before it. */
  readonly stateless: boolean;
  /** Outcomes that even a short campaign must have. Otherwise its inputs fail at the first check. */
  readonly expected?: readonly string[];
  /** Takes the inputs of one run. @throws Error if an input causes a failure */
  play(source: Source): void | Promise<void>;
}

export interface DecoderParts extends Pick<Target, 'name' | 'about' | 'inputs' | 'expected'> {
  /** Makes an input, which is valid until the next call. */
  generate(random: Prng): Uint8Array;
  /** Decodes an input and returns the outcome in a word. */
  decode(input: Uint8Array): string | Promise<string>;
}

/** Makes a target without a state. */
export function decoder({ generate, decode, ...about }: DecoderParts): Target {
  return {
    ...about,
    length: 10_000,
    stateless: true,
    async play(source) {
      for (let input = source.next(generate); input !== undefined; input = source.next(generate)) {
        const began = source.now();
        const result = decode(input);
        const outcome = typeof result === 'string' ? result : await result;
        source.took(source.now() - began, outcome);
      }
    },
  };
}
