import { CsError, type ResponseLimit } from '@coterie/sdk';
import { ClientResponse, MAX_MEMBERS, MAX_MESSAGE } from './client-messages.js';
import { MAX_GROUP_NAME } from './group-name.js';

export const RESPONSE_LIMITS: readonly ResponseLimit[] = [
  {
    name: 'members',
    error: CsError.NO_RESOURCES,
    response: ClientResponse.JOIN,
    what: `A program could not join a process group that has ${MAX_MEMBERS} members.`,
    hint: 'Split the group. "coterie groups" lists its members.',
  },
  {
    name: 'iterations',
    error: CsError.NO_RESOURCES,
    response: ClientResponse.ITERATION_INITIALIZE,
    what: 'A program has too many open iterations over process groups.',
    hint: 'Make the program finalise each iteration.',
  },
  {
    name: 'message_size',
    error: CsError.TOO_BIG,
    what: `A zero-copy message of over ${MAX_MESSAGE} bytes was refused.`,
    hint: 'Send the message with cpg_mcast_joined.',
  },
  {
    name: 'name_size',
    error: CsError.NAME_TOO_LONG,
    what: `A process group with a name of over ${MAX_GROUP_NAME} bytes was refused.`,
    hint: 'Shorten the name.',
  },
];
