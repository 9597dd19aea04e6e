import type { Watchable } from '@coterie/sdk/define';
import { toTypedJson } from '@coterie/sdk/portable';
import { permit, type Principal } from '../access/principal.js';
import type { Topic } from '../client/protocol.js';
import { parsedBytes, subscriptionBytes } from '../footprint.js';
import { Refusal } from '../problem.js';
import type { ServedEngine } from '../served-engine.js';
import type { Usage } from '../usage.js';

/** A loop with this property receives the same object as other such loops with an equal result, which saves parsing it. */
const SHARES_RESULTS = Symbol.for('@coterie/sdk/sharesResults@1');

/** Gets what a subscription yields, but never before `subscribe` has returned. */
export interface Sink {
  result(value: unknown): void;
  event(payload: unknown): void;
  /** The listener misses no later event. */
  ready(): void;
  resync(): void;
  /** The subscription is over, and has to be cancelled. */
  failed(error: unknown): void;
}

/**
 * Starts a live query or a listener, within the rights and limits of its principal. Returns the function that cancels
 * it.
 * @param isSuspect true: the query may have ended another node
 * @throws Refusal
 */
export function subscribe(
  engine: ServedEngine,
  usage: Usage,
  principal: Principal,
  topic: Topic,
  isSuspect: boolean,
  sink: Sink,
): () => void {
  const { auth } = principal;
  if ('event' in topic) permit(principal, engine.description, 'event', topic.event);
  else permit(principal, engine.description, 'query', topic.query);
  const releases = [usage.take('subscriptions', auth?.id)];
  const cancel = (): void => releases.splice(0).forEach((release) => release());
  const failed = (error: unknown): void => void (releases.length > 0 && sink.failed(error));
  const start = async (): Promise<void> => {
    if ('query' in topic && isSuspect) await engine.suspect(topic.query, topic.args, auth);
    if ('event' in topic && auth !== undefined) await engine.learnFilters();
    if (releases.length === 0) return;
    if ('query' in topic) return watch(engine, principal, topic, sink, releases);
    const isGuarded = auth !== undefined && engine.isGuarded;
    // The node follows the guard's answer as it does a live query.
    if (isGuarded) releases.push(usage.take('watchChars', auth.id, toTypedJson(auth).length));
    const client = engine.subscriber(principal);
    releases.push(
      client.on(topic.event, (payload) => sink.event(payload), failed),
      // A user has to subscribe again, because the filter may have changed with the node's code.
      client.onResync(() =>
        auth === undefined ? sink.resync() : failed(new Refusal(503, 'events were missed')),
      ),
    );
    // After the ping the node knows of the listener. A refused user must not be told that the listener is ready.
    await Promise.all([engine.ping(), isGuarded && engine.admit(principal, topic.event)]);
    if (releases.length > 0) sink.ready();
  };
  try {
    const identity = toTypedJson(auth);
    const args = 'query' in topic ? toTypedJson(topic.args) : '';
    if ('query' in topic && auth !== undefined)
      releases.push(usage.take('watchChars', auth.id, identity.length + args.length));
    // A listener keeps a parsed identity, for its filter.
    const filterBytes = 'event' in topic ? parsedBytes(identity) : 0;
    releases.push(usage.take('streamMemory', auth?.id, subscriptionBytes(identity, args) + filterBytes));
  } catch (error) {
    cancel();
    throw error;
  }
  start().catch(failed);
  return cancel;
}

async function watch(
  engine: ServedEngine,
  principal: Principal,
  { query, args }: Extract<Topic, { query: string }>,
  sink: Sink,
  releases: (() => void)[],
): Promise<void> {
  const results = (Reflect.get(engine.subscriber(principal), query) as Watchable).watch(...args);
  Reflect.set(results, SHARES_RESULTS, true);
  releases.push(() => void results.return!());
  // Each result goes to the output at once, where it counts. A variable of the loop would keep it until the next one.
  const forward = ({ done, value }: IteratorResult<unknown>): boolean => {
    if (done !== true && releases.length > 0) sink.result(value);
    return done !== true;
  };
  while (await results.next().then(forward));
}
