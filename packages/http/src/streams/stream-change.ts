import { attempt } from '@coterie/sdk';
import type { Identity } from '@coterie/sdk/define';
import { fromTypedJson } from '@coterie/sdk/portable';
import { identityOf } from '../call-request.js';
import type { StreamChange, Topic } from '../client/protocol.js';
import { MAX_ADDED } from '../limits.js';
import { Refusal, invalidCall } from '../problem.js';

/** Reads the body of a request for a shared stream. @throws Refusal */
export function changeOf(text: string): StreamChange {
  const { client, add, remove } = attempt(() => JSON.parse(text) as Partial<StreamChange> | null) ?? {};
  const isAddition = (each: unknown): boolean =>
    Array.isArray(each) && Number.isSafeInteger(each[0]) && typeof each[2] === 'boolean';
  if (
    typeof client !== 'string' ||
    !/^[\w-]{1,40}$/.test(client) ||
    !(Array.isArray(add) && add.length <= MAX_ADDED && add.every(isAddition)) ||
    !(remove === 'all' || (Array.isArray(remove) && remove.every(Number.isSafeInteger)))
  )
    throw new Refusal(400, 'the change of the stream is malformed');
  return { client, add, remove };
}

/** Reads what an addition asks for. A fault here fails only that subscription. @throws Refusal */
export function topicOf(typed: unknown): { readonly topic: Topic; readonly auth: Identity | undefined } {
  let fields: Record<string, unknown>;
  try {
    fields = { ...(fromTypedJson(JSON.stringify(typed)) as object) };
  } catch (error) {
    throw invalidCall(400, `the subscription cannot be read: ${(error as Error).message}`);
  }
  const { query, args, event } = fields;
  const auth = 'auth' in fields ? identityOf(fields['auth']) : undefined;
  if (typeof event === 'string' && query === undefined) return { topic: { event }, auth };
  if (typeof query === 'string' && event === undefined && Array.isArray(args))
    return { topic: { query, args }, auth };
  throw invalidCall(400, 'a subscription has an event, or a query and its arguments');
}
