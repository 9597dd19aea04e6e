import { join } from 'node:path';
import { ConfigurationEditor, LocalSocket } from '@coterie/contract';
import { SOCKET_NAME } from '@coterie/contract/client';
import {
  ImportableEngines,
  LoadedModules,
  NodeMemory,
  systemMemory,
  Terminator,
} from '@coterie/contract/host';
import { systemTerminator } from '@coterie/platform';
import { loadedModules } from '@coterie/platform/modules';
import type { Ports } from '../plugins/container.js';

/** Returns the ports that a daemon offers its plugins in addition to the executive's. `coteried -t` offers the same. */
export function daemonPorts(editor: ConfigurationEditor, runDir: string): Ports {
  return new Map<symbol, unknown>([
    [ConfigurationEditor, editor],
    [ImportableEngines, true],
    [LoadedModules, loadedModules()],
    [NodeMemory, systemMemory()],
    [Terminator, systemTerminator()],
    [LocalSocket, { path: join(runDir, SOCKET_NAME) }],
  ]);
}
