export { errorJson } from '@coterie/cli-kit/internal';
