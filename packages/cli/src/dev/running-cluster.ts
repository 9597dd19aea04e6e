export { claim, projectAt, runningCluster, workFolder, type RunningCluster } from '@coterie/cli-kit/internal';
