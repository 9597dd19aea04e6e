import { CsError, empty, type DatabaseValue } from '@coterie/sdk';
import { Channel, unless, type CallOptions, type Connection, type Connections } from '@coterie/sdk/client';
import { read } from './answers.js';
import { Get, MapNumber, MapRequest, SelectMap, Value } from './client-wire.js';

const SERVICE = 0;
/** The size in bytes of the longest value (icmap), with the NUL of a string. */
const MAX_VALUE_BYTES = 16 * 1024 + 1;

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
): Promise<DatabaseValue | undefined> {
  const answer = channel.ask(MapRequest.get, Get, { key, length: MAX_VALUE_BYTES }, Value, options);
  const found = await unless(undefined, [CsError.NOT_EXIST], answer);
  return found && read(found.type, found.value, key);
}
