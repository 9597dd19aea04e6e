import type { Random } from '@coterie/contract';

/** 128 random bits in hexadecimal. */
export function randomId({ Random }: { readonly Random: Random }): string {
  return Array.from({ length: 4 }, () => Random.below(0xffffffff).toString(16).padStart(8, '0')).join('');
}
