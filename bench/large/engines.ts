import { defineEngine, table } from '@coterie/sdk/define';

interface Ticket {
  owner: string;
  title: string;
  status: string;
  size: number;
  tags: string[];
  openedAt: Date;
}

function engineWith(calls: number) {
  const others = Array.from({ length: calls - 3 }, (_, at) => [`query${at}`, () => at] as const);
  return defineEngine({
    name: `calls${calls}`,
    durable: false,
    queryTimeout: { scan: 60_000 },
    tables: { tickets: table<Ticket, number>() },
    expose: { calls: ['mine'] },
    commands: {
      fill({ tickets }, rows: number) {
        for (let key = tickets.size; key < rows; key++)
          tickets.set(key, {
            owner: `user-${key % 997}`,
            title: `The printer on floor ${key % 7} is out of paper`,
            status: 'open',
            size: key % 13,
            tags: ['office', 'hardware'],
            openedAt: new Date(Date.UTC(2026, 0, 1) + 30_000 * key),
          });
      },
    },
    queries: {
      ...(Object.fromEntries(others) as object),
      mine: ({ tickets, auth }) => tickets.get(0)?.owner === auth?.id,
      scan({ tickets }, status: string) {
        let count = 0;
        for (const ticket of tickets.values()) if (ticket.status === status) count++;
        return count;
      },
    },
  });
}

export const small = engineWith(30);
export const large = engineWith(300);
