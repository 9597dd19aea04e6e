import type { Identity } from './identity.js';

/**
 * Selects the end users who receive an event. The value `true` selects all users. An object maps fields of the payload
 * to fields of the user's identity, and a user receives the event if every pair of fields matches.
 */
export type EventFilter = true | Readonly<Record<string, string>>;

/** The calls and events that an engine exposes to end users. */
export interface Exposure {
  readonly calls: readonly string[];
  readonly events: Readonly<Record<string, EventFilter>>;
  /** Set if the engine has a guard. A client then asks its node before it passes events to an end user. */
  readonly guarded?: true;
}

/** An {@link Exposure} in a node's description of its engine. */
export type SentExposure = Exposure & { readonly guardedEvents?: Exposure['events'] };

/** Checks the key `expose` of a definition. @param demand throws unless the condition holds */
export function exposureOf(
  given: Partial<Exposure> & { readonly guard?: unknown },
  offered: { readonly calls: object; readonly events: object },
  demand: (holds: boolean, otherwise: string) => void,
): Exposure {
  const { calls = [], events = {}, guard } = given;
  demand(
    isRecord(given) && Object.keys(given).every((key) => /^(auth|calls|events|guard)$/.test(key)),
    '"expose" is an object with auth, calls, events and guard',
  );
  // `guard: undefined` is refused, because a failed import must not open the engine to everybody.
  demand(
    !('guard' in given) || (typeof guard === 'function' && !(Symbol.toStringTag in guard)),
    '"expose.guard" must be a synchronous function',
  );
  demand(Array.isArray(calls), '"expose.calls" is a list of names');
  for (const name of calls)
    demand(Object.hasOwn(offered.calls, name), `"expose.calls" names ${name}, which is no command or query`);
  demand(isRecord(events), '"expose.events" has a filter for each event');
  for (const [name, filter] of Object.entries(events)) {
    demand(Object.hasOwn(offered.events, name), `"expose.events" names ${name}, which is no event`);
    const fields: unknown[] = isRecord(filter) ? Object.values(filter) : [];
    demand(
      filter === true || (fields.length > 0 && fields.every((field) => typeof field === 'string')),
      `the filter of ${name} is true, or pairs fields of the payload and the identity: { owner: 'id' }`,
    );
  }
  return { calls: [...calls], events, ...(guard !== undefined && { guarded: true }) };
}

/**
 * A client or gateway of 0.1.11 would pass events to end users without asking the guard. It therefore must not find any
 * exposed events in the description of a guarded engine.
 */
export function sentExposure(exposure: Exposure): SentExposure {
  return exposure.guarded ? { ...exposure, events: {}, guardedEvents: exposure.events } : exposure;
}

export function receivedExposure({ guardedEvents, ...exposure }: SentExposure): Exposure {
  return { ...exposure, events: guardedEvents ?? exposure.events };
}

/** Returns undefined if the event is not exposed to end users. */
export function filterOf(exposure: Exposure | undefined, event: string): EventFilter | undefined {
  return exposure !== undefined && Object.hasOwn(exposure.events, event) ? exposure.events[event] : undefined;
}

/**
 * Whether a user receives an event. A list on either side matches by any of its items. A missing field
 * matches nothing.
 */
export function hears(filter: EventFilter, auth: Identity, payload: unknown): boolean {
  if (filter === true) return true;
  return Object.entries(filter).every(([field, claim]) => {
    const own = valuesOf(auth, claim);
    return valuesOf(payload, field).some((value) => own.includes(value));
  });
}

export function valuesOf(holder: unknown, field: string): unknown[] {
  if (!isRecord(holder) || !Object.hasOwn(holder, field)) return [];
  return [holder[field]].flat().filter((value) => value !== undefined && value !== null);
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
