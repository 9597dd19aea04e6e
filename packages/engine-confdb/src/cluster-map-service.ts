import { type ClusterMap, CsError, Database, type DatabaseValue, inject } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { explainKey, written } from './answers.js';
import type { Change } from './change.js';
import { CLUSTER, Replicated, type ReplicatedMap } from './replicated-map.js';
import { codecOf } from './value-bytes.js';

/** The keys below `cluster.` for other plugins. */
export class ClusterMapService implements ClusterMap {
  constructor(
    @inject(Database) private readonly database: Database,
    @inject(Replicated) private readonly map: ReplicatedMap,
  ) {}

  get(key: string): DatabaseValue | undefined {
    return this.database.get(checked(key));
  }

  async set(key: string, value: DatabaseValue): Promise<void> {
    await this.submit({ kind: 'set', key, value });
  }

  delete(key: string): Promise<boolean> {
    return this.submit({ kind: 'delete', key }, CsError.NOT_EXIST);
  }

  exchange(
    key: string,
    expected: DatabaseValue | undefined,
    value: DatabaseValue | undefined,
  ): Promise<boolean> {
    return this.submit({ kind: 'exchange', key, expected, value }, CsError.FAILED_OPERATION);
  }

  /** @param no the answer for which the promise resolves with false */
  private async submit(change: Change, no?: CsError): Promise<boolean> {
    checked(change.key);
    if ('value' in change) checkRange(change.key, change.value);
    if ('expected' in change) checkRange(change.key, change.expected);
    // This is deferred, because the caller may be a delivery handler.
    await Promise.resolve();
    const error = await new Promise<CsError>((resolve) => this.map.submit(change, resolve));
    if (error === CsError.OK || error === no) return error === CsError.OK;
    return explainKey(
      change.key,
      new ServiceError('COTERIE_E_CLIENT_REQUEST', error, `${change.kind} ${change.key}`),
    );
  }
}

function checked(key: string): string {
  if (key.startsWith(CLUSTER)) return key;
  throw new ServiceError(
    'COTERIE_E_CLIENT_REQUEST',
    CsError.INVALID_PARAM,
    `${key} does not begin with "${CLUSTER}"`,
  );
}

/** Refuses a value without a type, and a number that would wrap around on the wire. */
function checkRange(key: string, given: DatabaseValue | undefined): void {
  if (given === undefined) return;
  if (codecOf(given?.type)?.check?.(given.value as number | bigint) === undefined)
    return void written(given, `the value of ${key}`);
  throw new ServiceError(
    'COTERIE_E_CLIENT_REQUEST',
    CsError.INVALID_PARAM,
    `${key}: the value does not fit its type`,
  );
}
