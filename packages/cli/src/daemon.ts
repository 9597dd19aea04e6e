export { runDirOf, type DaemonChoice } from '@coterie/cli-kit/internal';
