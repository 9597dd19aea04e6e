import { setTimeout as sleep } from 'node:timers/promises';
import { CsError } from '@coterie/contract';
import { type Connection, ServiceError } from '@coterie/contract/client';
import { errorOf } from '../calls.js';
import { readValue } from '../../wire/values.js';
import {
  InspectRequest,
  InspectResponse,
  RequestId,
  decodeAnswer,
  type Inspection,
} from '../../wire/index.js';

const RETRY_MS = 50;

let lastNumber = 0;

/**
 * Sends an inspection to the node.
 * @param waitMs how long to retry while the node loads its data, or builds an index
 * @throws CoterieError COTERIE_E_CALL_* if the engine refuses the request, and ServiceError if the node does
 */
export async function ask<T>(
  connection: Connection,
  inspection: Inspection,
  waitMs = 0,
): Promise<{ value: T; lines: string }> {
  const request = { number: ++lastNumber, inspection };
  for (const until = performance.now() + waitMs; ; await sleep(RETRY_MS)) {
    const response = await connection
      .call(RequestId.inspect, InspectRequest, request, InspectResponse)
      .catch((error: unknown) => {
        if (
          !(error instanceof ServiceError && error.csError === CsError.TRY_AGAIN) ||
          performance.now() >= until
        )
          throw error;
      });
    if (response === undefined) continue;
    const answer = decodeAnswer(response.answer);
    if (answer.kind === 'failure') throw errorOf(answer.failure);
    return { value: readValue(answer.value) as T, lines: response.lines };
  }
}
