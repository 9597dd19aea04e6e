import { CsError, empty, type DatabaseValue } from '@coterie/sdk';
import {
  Channel,
  retry,
  unless,
  type CallOptions,
  type Connection,
  type Connections,
} from '@coterie/sdk/client';
import { read } from './answers.js';
import { GuardedGet, MapNumber, MapRequest, MUST_BE_CURRENT, SelectMap, Value } from './client-wire.js';

const SERVICE = 0;
/** The size in bytes of the longest value (icmap), with the NUL of a string. */
const MAX_VALUE_BYTES = 16 * 1024 + 1;
export const NO_GUARD = new Uint8Array(0);
export const CURRENT = Uint8Array.of(MUST_BE_CURRENT);

export function openMap(
  connections: Connections,
  map: keyof typeof MapNumber,
  signal?: AbortSignal,
): Promise<Channel> {
  const prepare = async (connection: Connection): Promise<undefined> => {
    if (map !== 'icmap')
      await connection.call(MapRequest.selectMap, SelectMap, { map: MapNumber[map] }, empty);
  };
  const service = { service: SERVICE, requests: MapRequest, plugin: '@coterie/engine-confdb', prepare };
  return Channel.open(connections, service, signal);
}

/** Resolves with undefined if there is no such key. */
export async function getValue(
  channel: Channel,
  key: string,
  options?: CallOptions,
  guard = NO_GUARD,
): Promise<DatabaseValue | undefined> {
  const answer = channel.ask(
    MapRequest.get,
    GuardedGet,
    { key, length: MAX_VALUE_BYTES, guard },
    Value,
    options,
  );
  const found = await unless(undefined, [CsError.NOT_EXIST], answer);
  return found && read(found.type, found.value, key);
}

/** Like {@link getValue}, but waits for up to ten seconds while other nodes may have a later cluster map. */
export function getCurrentValue(channel: Channel, key: string): Promise<DatabaseValue | undefined> {
  return retry(() => getValue(channel, key, undefined, CURRENT));
}
