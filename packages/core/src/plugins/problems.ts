import { join } from 'node:path';
import type { PluginProblem } from './plugin-package.js';

/** Reports an error of one package. The message has neither the package's name nor a full stop. */
export type Report = (code: PluginProblem['code'], message: string) => void;

/** Returns an error whose message is already complete. */
export function errorOf(code: PluginProblem['code'], message: string, packageName?: string): PluginProblem {
  return { code, severity: 'error', packageName, message };
}

export function problemOf(packageName: string, code: PluginProblem['code'], message: string): PluginProblem {
  return errorOf(code, `${packageName}: ${message}.`, packageName);
}

export function warningOf(packageName: string, code: PluginProblem['code'], message: string): PluginProblem {
  return { ...problemOf(packageName, code, message), severity: 'warning' };
}

export function packageJsonWarning(folder: string, sentence: string): PluginProblem {
  const message = `${join(folder, 'package.json')}: ${sentence}`;
  return { code: 'COTERIE_W_PACKAGE_JSON', severity: 'warning', packageName: undefined, message };
}
