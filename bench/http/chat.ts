import { defineEngine, table } from '@coterie/sdk/define';

export const SHOWN = 50;

export interface Message {
  readonly author: string;
  readonly text: string;
  readonly at: number;
}

export const messageOf = (author: string, text: string, at: number): Message => ({ author, text, at });

export const chat = defineEngine({
  name: 'chat',
  durable: false,
  tables: { messages: table<Message, number>(), banned: table<true>() },
  expose: { calls: ['say', 'latest', 'latestForMembers'] },
  schemas: { say: [{ type: 'string' }] },
  commands: {
    say: ({ messages, auth, now }, text: string) =>
      void messages.set(messages.size, messageOf(auth!.id, text, now)),
  },
  queries: {
    latest: ({ messages }) => [...messages.values({ reverse: true, limit: SHOWN })],
    latestForMembers({ messages, banned, auth }) {
      if (banned.has(auth!.id)) throw new Error('you are banned');
      return [...messages.values({ reverse: true, limit: SHOWN })];
    },
  },
});
