import { toTypedJson } from '@coterie/sdk/portable';

/** A key or a row as `coterie export` writes it, in one line that cannot control a terminal. */
export function toRowJson(value: unknown): string {
  return toTypedJson(value, { readable: true });
}
