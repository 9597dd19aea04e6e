export { EventLines, times } from '@coterie/cli-kit';
export { stamp } from '@coterie/cli-kit/internal';
