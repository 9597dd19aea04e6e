export { launchCode } from '@coterie/cli-kit';
