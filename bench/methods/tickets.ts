/** A support ticket of about 400 bytes. `Time` is a number in the arguments of calls, because HTTP carries JSON. */
export interface Ticket<Time = Date> {
  reference: string;
  subject: string;
  agent: string;
  state: string;
  updated: Time;
  minutes: number;
  urgent: boolean;
  tags: string[];
  reporter: { email: string; language: string; company?: string };
  comments: { author: string; text: string }[];
  rating?: number;
}

export type Key = [queue: string, number: number];

export const TICKETS_OF_AGENT = 20;
export const TICKETS_OF_QUEUE = 500;
const STATES = ['new', 'open', 'waiting', 'solved'];
const SUBJECTS = [
  'The invoice shows the wrong address',
  'Passwort lässt sich nicht zurücksetzen',
  'Export stops at "Preparing…"',
  'Please add a second administrator',
  'Nie mogę się zalogować',
  'Refund for a duplicate payment',
  'Calendar does not sync with the phone',
];

/** Spreads consecutive numbers over 32 bits. */
export const mix = (number: number): number => Math.imul(number + 1, 0x9e3779b1) >>> 0;

export const queueOf = (number: number): string =>
  `queue-${String(Math.floor(number / TICKETS_OF_QUEUE)).padStart(5, '0')}`;
export const keyOf = (number: number): Key => [queueOf(number), number];
export const referenceOf = (number: number): string => `T-${mix(number).toString(36)}`;
export const agentOf = (number: number, count: number): string =>
  `agent-${number % (count / TICKETS_OF_AGENT)}`;
export const stateOf = (number: number): string => STATES[number % STATES.length]!;
export const timeOf = (number: number): number => Date.UTC(2025, 0, 1) + 17_000 * number;

/** The tickets differ in their optional fields, and in the lengths of their lists. */
export function ticketOf(number: number, count: number): Ticket<number> {
  const mixed = mix(number) >>> 8;
  return {
    reference: referenceOf(number),
    subject: SUBJECTS[mixed % SUBJECTS.length]!,
    agent: agentOf(number, count),
    state: stateOf(number),
    updated: timeOf(number),
    minutes: (mixed % 2000) / 4,
    urgent: mixed % 11 === 0,
    tags: ['billing', 'mobile', 'trial'].slice(mixed % 4),
    reporter: {
      email: `user${mixed % 90_000}@example.org`,
      language: mixed % 3 === 0 ? 'de' : 'en',
      ...(mixed % 5 < 2 && { company: `Company ${mixed % 700}` }),
    },
    comments: Array.from({ length: mixed % 3 }, (_, at) => ({
      author: `agent-${(mixed + at) % 50}`,
      text: `Hello,\nwe have looked at request ${mixed}, and will answer within ${2 + at} days.`,
    })),
    ...(stateOf(number) === 'solved' && { rating: 1 + (mixed % 5) }),
  };
}
