import type { Limit } from '@coterie/contract';

export const MAX_CONNECTIONS = 1024;
export const MAX_CONNECTIONS_OF_A_USER = 64;
/** An administrator's diagnostic tools may exceed both limits by this many connections. */
export const RESERVED_CONNECTIONS = 32;

const CLOSE_CLIENTS =
  'Make programs reuse their clients and close unused clients. "coterie db tree stats.ipcs" lists the connections.';

export const CONNECTIONS: Limit = {
  name: 'connections',
  what: `Programs have reached the limit of ${MAX_CONNECTIONS} connections, beyond which they are refused.`,
  hint: CLOSE_CLIENTS,
};

export const USER_CONNECTIONS: Limit = {
  name: 'user_connections',
  what: `A program was refused, because its user has ${MAX_CONNECTIONS_OF_A_USER} connections.`,
  hint: CLOSE_CLIENTS,
};

export const UNREAD_EVENTS: Limit = {
  name: 'unread_events',
  what: 'A program was disconnected, because it left too many events unread.',
  hint: "The log contains the program's process id. Make the program read its events faster, or send it fewer events.",
};
