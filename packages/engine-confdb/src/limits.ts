import { CsError, type Limit, type ResponseLimit } from '@coterie/sdk';

export const RESPONSE_LIMITS: readonly ResponseLimit[] = [
  {
    name: 'handles',
    error: CsError.NO_RESOURCES,
    what: 'A program has too many open iterators, searches or trackers of the database.',
    hint: 'Make the program close the handles that it no longer needs.',
  },
];

export const CLUSTER_MAP: Limit = {
  name: 'cluster_map',
  what: 'A change was refused, because the keys and values below "cluster." would exceed 4 MiB.',
  hint: 'Delete keys, or keep the data in a shared table or an engine.',
};

export const MAX_VALUE_BYTES = 16 * 1024;
export const VALUE_SIZE: Limit = {
  name: 'value_size',
  what: 'The database has refused a value of over 16 KiB.',
  hint: 'Split the value, or keep it in a shared table.',
};
