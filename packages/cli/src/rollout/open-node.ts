/* Finds the daemon of this machine, and takes the lock that keeps a second rollout away from it. */
import { spawnSync } from 'node:child_process';
import { constants, existsSync, openSync, statSync } from 'node:fs';
import { isRunning, machineService, runningCluster } from '@coterie/cli-kit';
import { addedProject, packageFiles } from '@coterie/core/project';
import { installationOf, Service } from '@coterie/engine-admin/internal';
import { defaultRunDir, SYSTEM_RUN_DIR } from '@coterie/sdk/client';
import { attempt } from '@coterie/sdk/internal';
import { pluginProject } from '../plugins/project.js';
import { messageOf, refusal } from './protocol.js';
import { BY_HAND, ThisMachine } from './this-machine.js';

/** Whether the daemon or its plugins belong to somebody else. */
export function needsRoot(cli: string): boolean {
  const uid = process.getuid!();
  const project = pluginProject();
  if (uid === 0) return false;
  if (isRunning(defaultRunDir())) return statSync(defaultRunDir()).uid !== uid;
  const { unit } = attempt(() => installationOf(cli)) ?? {};
  const hasUnit = unit !== undefined && spawnSync('systemctl', ['cat', '--', unit]).status === 0;
  return (
    hasUnit ||
    existsSync(SYSTEM_RUN_DIR) ||
    statSync(addedProject(project, packageFiles) ?? project).uid !== uid
  );
}

/** @throws CoterieError COTERIE_E_ROLLOUT */
export async function openNode(
  cli: { readonly root: string; readonly version: string },
  say: (note: string) => void,
): Promise<ThisMachine> {
  const project = pluginProject();
  if (runningCluster(project) !== undefined)
    throw refusal(`"coterie dev" runs in ${project}, and restarts its nodes itself when you save a file`);
  const installation = installationOf(cli.root);
  const system = installation.project === undefined ? machineService() : undefined;
  const isOfSystem = system !== undefined && !isRunning(defaultRunDir());
  const runDir = isOfSystem ? system.runDir : defaultRunDir();
  lock(`${runDir}.rollout`);
  const ofUnit = system && { unit: system.unit, conf: system.configuration, stateDir: system.stateDir };
  const service = await Service.existing({ ...installation, ...ofUnit }, cli.root, runDir).catch(
    (error: unknown) => {
      throw refusal(
        `${messageOf(error)}. A rollout restarts only a unit of systemd or a detached daemon, and no member. For a generated daemon, name its folder with --project. ${BY_HAND}`,
      );
    },
  );
  return new ThisMachine(project, service, cli, say);
}

/** The lock ends with this process. Its file is next to the run folder, which systemd removes with the daemon. */
function lock(file: string): void {
  const descriptor = openSync(file, constants.O_RDONLY | constants.O_CREAT | constants.O_NOFOLLOW, 0o600);
  const { status, error } = spawnSync('flock', ['-n', '3'], {
    stdio: ['ignore', 'ignore', 'ignore', descriptor],
  });
  if (error !== undefined) throw refusal(`cannot lock ${file}: ${error.message}`);
  if (status !== 0)
    throw refusal(
      'another rollout is working on this node, the node is still finishing an interrupted step, or --hosts names it twice',
    );
}
