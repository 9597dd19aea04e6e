export { interruption } from '@coterie/cli-kit';
