import type { Codec } from '../codec/codec.js';
import { invalidArgument } from '../portable/invalid-argument.js';
import type { Cluster } from '../ports/cluster.js';

/**
 * The codec of a replicated state. If the state's format differs between the engine's wire versions (`wire` in the
 * manifest), pass an object that maps versions to codecs. Each codec also applies to later versions, up to the next
 * version in the object. All members use the codec of the agreed version, so you can upgrade one node while the other
 * nodes still use the earlier version.
 */
export type StateCodec<T> = Codec<T> | Readonly<Record<number, Codec<T>>>;

/**
 * Returns the codec for a wire version.
 * @throws TypeError if there is none
 */
export function agreedCodec<T>(codecs: StateCodec<T>, { wire }: Pick<Cluster, 'wire'>): Codec<T> {
  if (isCodec(codecs)) return codecs;
  const versions = Object.keys(codecs).map(Number);
  const codec = codecs[Math.max(...versions.filter((each) => each <= wire))];
  if (codec === undefined) throw invalidArgument(`the state has no codec for version ${wire}`);
  return codec;
}

/**
 * Returns the wire version in which a store keeps the state: the latest, so that no field is lost while the members use
 * an earlier one.
 */
export function storedWire<T>(codecs: StateCodec<T>, { wire }: Pick<Cluster, 'wire'>): number {
  return isCodec(codecs) ? wire : Math.max(...Object.keys(codecs).map(Number));
}

function isCodec<T>(codecs: StateCodec<T>): codecs is Codec<T> {
  return typeof (codecs as Codec<T>).decode === 'function';
}
