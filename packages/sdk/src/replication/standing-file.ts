import type { Infer } from '../codec/codec.js';
import { u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import { DIGEST, digestOf, encoded } from './entry-messages.js';
import { Standing, decoded } from './standing.js';

const FORMAT = 1;
const Content = struct({ format: u32, flags: u32, standing: Standing });

/** What a node keeps in its folder: the standing, and its own flags `remembers` and `used`. */
export type Memory = Omit<Infer<typeof Content>, 'format'>;

export function fileOf(memory: Memory): Uint8Array {
  const content = encoded(Content, { format: FORMAT, ...memory });
  return Buffer.concat([digestOf(content), content]);
}

/** Undefined: the file is damaged, or has a later format. */
export function memoryOf(file: Uint8Array): Memory | undefined {
  const content = file.subarray(DIGEST);
  if (Buffer.compare(digestOf(content), file.subarray(0, DIGEST)) !== 0) return undefined;
  const memory = decoded(Content, content);
  return memory?.format === FORMAT ? memory : undefined;
}
