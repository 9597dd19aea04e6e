import { type ClusterMap, CsError, Database, type DatabaseValue, inject } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { checkArgument } from '@coterie/sdk/portable';
import { explainKey, written } from './answers.js';
import { CLUSTER } from './client-wire.js';
import type { Change } from './change.js';
import { Replicated, type ReplicatedMap } from './replicated-map.js';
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
    await this.submit({ kind: 'set', key: checked(key), value: checkedCopy(key, value) });
  }

  async delete(key: string): Promise<boolean> {
    return this.submit({ kind: 'delete', key: checked(key) }, CsError.NOT_EXIST);
  }

  async exchange(
    key: string,
    expected: DatabaseValue | undefined,
    value: DatabaseValue | undefined,
  ): Promise<boolean> {
    checked(key);
    if (value !== undefined) value = checkedCopy(key, value);
    if (expected !== undefined) expected = checkedCopy(key, expected);
    return this.submit({ kind: 'exchange', key, expected, value }, CsError.FAILED_OPERATION);
  }

  /**
   * Submits a change, and resolves with true if it succeeds.
   * @param no the error for which the promise resolves with false instead of rejecting
   */
  private async submit(change: Change, no?: CsError): Promise<boolean> {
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
  throw invalid(`${key} does not begin with "${CLUSTER}"`);
}

/**
 * Copies a binary value, because the caller may reuse its memory before the change is sent. Throws if the value has no
 * type, or if it is a number that would overflow its type when it is encoded.
 */
function checkedCopy(key: string, given: DatabaseValue): DatabaseValue {
  if (codecOf(given?.type)?.check?.(given.value as number | bigint) !== undefined)
    throw invalid(`${key}: the value does not fit its type`);
  const bytes = written(given, `the value of ${key}`);
  return bytes === given.value ? ({ ...given, value: new Uint8Array(bytes) } as DatabaseValue) : given;
}

function invalid(what: string): ServiceError {
  return new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.INVALID_PARAM, what);
}
