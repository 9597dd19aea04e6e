import { join } from '@coterie/member';
import type { EngineClient } from '@coterie/sdk/define';
import { freePorts } from '../locks/etcd.js';
import { NODES } from '../locks/service.js';
import { bank } from '../transactions/banks.js';
import { Members } from '../transactions/members.js';
import { RANGE_ROWS, type Session, type Store } from './store.js';

const ROWS_PER_CALL = 200;

function sessionOf(client: EngineClient<typeof bank>): Session {
  return {
    read: (name) => client.account(name),
    range: (from) => client.page(from, RANGE_ROWS),
    sum: () => client.total(),
    sumOfField: () => client.totalOfField(),
    transfer: (from, to) => client.transfer(from, to, 1),
  };
}

/** This process is the program of member 1, and the others have processes of their own. */
export async function startCoterie(parent: string, accounts: number): Promise<Store> {
  const others = new Members(parent, await freePorts(NODES.length), NODES.slice(1));
  const member = await join({ ...others.optionsOf(1), key: false, engines: [bank] });
  const own = member.use(bank);
  const sockets = others.use(bank);
  const loads = Array.from({ length: Math.ceil(accounts / ROWS_PER_CALL) }, (_, at) => at * ROWS_PER_CALL);
  for (const from of loads) await own.open(from, Math.min(accounts, from + ROWS_PER_CALL));
  return {
    readers: {
      member: sessionOf(own),
      independent: sessionOf(own.withOptions({ independent: true })),
      'independent, inline': sessionOf(own.withOptions({ independent: true, inline: true })),
      socket: sessionOf(sockets[1]!),
    },
    // The first writer shares its client with the readers, as the requests of a server do.
    writers: async (count, options) => {
      const clients = options?.onAllNodes ? [own, sockets[1]!, sockets[2]!] : [own];
      return Array.from({ length: count }, (_, at) => sessionOf(clients[at % clients.length]!));
    },
    async [Symbol.asyncDispose]() {
      await member.close();
      await others[Symbol.asyncDispose]();
    },
  };
}
