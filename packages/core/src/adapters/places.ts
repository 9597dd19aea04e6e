import { join, resolve } from 'node:path';
import type { Configuration, Problem } from '@coterie/config';
import { SOCKET_NAME, defaultRunDir } from '@coterie/contract/client';
import { LONGEST_PATH, type Obstacle, obstacleToFile, obstacleToFolder } from '@coterie/platform';
import { defaultStateDir } from '@coterie/contract/internal';
import { type CommandLine } from './command-line.js';

/** The paths of the command line. */
export type Places = Pick<CommandLine, 'stateDir' | 'runDir' | 'trace'>;

/**
 * Checks whether the daemon can write its files and folders.
 * @param folders the plugins' folders, within the state folder
 * @param places if undefined, only the paths in the configuration are checked
 */
export function placeProblems(
  configuration: Configuration,
  folders: readonly string[],
  places?: Places,
): readonly Problem[] {
  return [
    ...logFileProblems(configuration),
    ...stateProblems(configuration, folders, places),
    ...(places === undefined ? [] : runProblems(configuration.file, places.runDir)),
    ...(places?.trace === undefined ? [] : traceProblems(configuration.file, places.trace)),
  ];
}

export function logFileProblems({ logging: { toLogfile, logfile }, file, lineOf }: Configuration): Problem[] {
  if (!toLogfile || logfile === undefined) return [];
  const where = { code: 'COTERIE_E_LOG_FILE', file, line: lineOf('logging.logfile') };
  return problems(where, `cannot write the log file ${logfile}`, obstacleToFile(logfile, true));
}

/** Returns why no daemon can use this state folder, or undefined if one can, perhaps as another user. */
export function stateFolderObstacle(folder: string): string | undefined {
  const obstacle = obstacleToFolder(folder);
  return obstacle?.certain ? obstacle.reason : undefined;
}

function stateProblems(
  { system, file, lineOf }: Configuration,
  folders: readonly string[],
  places: Places | undefined,
): Problem[] {
  const named = places?.stateDir ?? system.stateDir;
  if (named === undefined && places === undefined) return [];
  const folder = named ?? defaultStateDir();
  const line = places?.stateDir === undefined && named !== undefined ? lineOf('system.state_dir') : 0;
  const where = { code: 'COTERIE_E_STATE_WRITE', file, line };
  const obstacle = obstacleToFolder(folder);
  if (obstacle !== undefined)
    return problems(where, `cannot use the state folder ${folder}`, obstacle, named !== undefined);
  // The daemon can run without these folders.
  return folders.flatMap((name) => {
    const path = join(folder, name);
    return problems(where, `cannot keep the ${name} in ${path}`, obstacleToFolder(path), false);
  });
}

function runProblems(file: string, runDir: string): Problem[] {
  const socket = join(runDir, SOCKET_NAME);
  const obstacle =
    Buffer.byteLength(socket) > LONGEST_PATH
      ? { reason: `the path is over ${LONGEST_PATH} bytes long`, certain: true }
      : obstacleToFolder(runDir);
  const where = { code: 'COTERIE_E_IPC_SOCKET', file, line: 0 };
  return problems(where, `cannot listen on ${socket}`, obstacle, runDir !== resolve(defaultRunDir()));
}

function traceProblems(file: string, trace: string): Problem[] {
  const where = { code: 'COTERIE_E_TRACE_FILE', file, line: 0 };
  return problems(where, `cannot write the trace ${trace}`, obstacleToFile(trace, false));
}

/** @param fatal false makes it a warning, as for a default folder, which a service manager may create at the start */
function problems(
  where: Pick<Problem, 'code' | 'file' | 'line'>,
  what: string,
  obstacle: Obstacle | undefined,
  fatal = true,
): Problem[] {
  if (obstacle === undefined) return [];
  const severity = fatal && obstacle.certain ? 'error' : 'warning';
  return [{ ...where, severity, message: `${what}: ${obstacle.reason}.` }];
}
