import { Args } from '@coterie/cli-kit';

export const MAX_ID = 255;
export const ID_ARGS = {
  id: Args.string({ description: 'Id of the program, as shown by "coterie sam list"', required: true }),
};
