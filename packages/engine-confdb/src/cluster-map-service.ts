import { type ClusterMap, CsError, Database, type DatabaseValue, inject } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { checkArgument } from '@coterie/sdk/portable';
import { explainKey, written } from './answers.js';
import type { Change } from './change.js';
import { CLUSTER, Replicated, type ReplicatedMap } from './replicated-map.js';
import { codecOf } from './value-bytes.js';

/** Gives other plugins access to the keys that begin with `cluster.`. */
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

  /**
   * Submits a change, and resolves with true if it succeeds.
   * @param no the error for which the promise resolves with false instead of rejecting
   */
  private async submit(change: Change, no?: CsError): Promise<boolean> {
    checked(change.key);
    if (change.kind === 'set') checkRange(change.key, change.value);
    if (change.kind === 'exchange')
      for (const each of [change.value, change.expected])
        if (each !== undefined) checkRange(change.key, each);
    // Submit the change in a later microtask, because the caller may be a delivery handler.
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
  if (checkArgument('key', key, 'string').startsWith(CLUSTER)) return key;
  throw new ServiceError(
    'COTERIE_E_CLIENT_REQUEST',
    CsError.INVALID_PARAM,
    `${key} does not begin with "${CLUSTER}"`,
  );
}

/** Throws if the value has no type, or if it is a number that would overflow its type when it is encoded. */
function checkRange(key: string, given: DatabaseValue): void {
  if (codecOf(given?.type)?.check?.(given.value as number | bigint) === undefined)
    return void written(given, `the value of ${key}`);
  throw new ServiceError(
    'COTERIE_E_CLIENT_REQUEST',
    CsError.INVALID_PARAM,
    `${key}: the value does not fit its type`,
  );
}
