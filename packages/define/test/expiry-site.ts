import * as currentSdk from '@coterie/sdk/define';
import type { TableType } from '@coterie/sdk/define';
import { Site, type Code, type Row, type Sdk } from './schema-site.js';

export interface Ending {
  readonly key: string;
  readonly row: Row;
  readonly now: number;
}

/** The service of {@link Site}, with a command that records each expiry. */
export function expiringCode(
  devices: TableType<unknown, unknown>,
  { defineEngine, table }: Sdk = currentSdk,
  maxBytes = 2 ** 28,
): Code {
  return defineEngine({
    name: 'ipam',
    maxBytes,
    tables: { devices: devices as TableType<Row, string>, endings: table<Ending, number>() },
    internal: {
      ended({ endings, now }, key: string, row: Row): void {
        if (row['fails'] === true) throw new Error('the command fails');
        endings.set(endings.size, { key, row, now });
      },
    },
    commands: {
      put: ({ devices }, key: string, row: Row) => void devices.set(key, row),
      patch: ({ devices }, key: string, fields: Row) => void Object.assign(devices.get(key)!, fields),
      remove: ({ devices }, key: string) => devices.delete(key),
      fill({ devices }, from: number, count: number, fields: Row) {
        for (let at = from; at < from + count; at++) devices.set(`d${at}`, fields);
      },
      reset({ devices }, key: string, row: Row) {
        devices.clear();
        devices.set(key, row);
      },
    },
    queries: {
      get: ({ devices }, key: string) => devices.get(key),
      size: ({ devices }) => devices.size,
      keys: ({ devices }) => [...devices.keys()],
      endings: ({ endings }) => [...endings.values()],
    },
  }) as unknown as Code;
}

export const sizeOf = (site: Site, node = 1) => site.on(node).call('size') as Promise<number>;
export const keysOf = (site: Site, node = 1) => site.on(node).call('keys') as Promise<string[]>;
export const endingsOf = (site: Site, node = 1) => site.on(node).call('endings') as Promise<Ending[]>;
