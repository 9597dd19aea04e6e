import type { ErrorCode } from '@coterie/contract';
import './errors.js';
import type { Problem } from './configuration.js';

export class Problems {
  readonly list: Problem[] = [];

  constructor(readonly file: string) {}

  error(code: ErrorCode, line: number, message: string): void {
    this.list.push({ code, severity: 'error', file: this.file, line, message });
  }

  warning(code: ErrorCode, line: number, message: string): void {
    this.list.push({ code, severity: 'warning', file: this.file, line, message });
  }

  get failed(): boolean {
    return this.list.some(({ severity }) => severity === 'error');
  }
}

/** Formats a problem as `corosync.conf:14: error: message [COTERIE_E_...]`. */
export function formatProblem({ code, severity, file, line, message }: Problem): string {
  const where = line > 0 ? `${file}:${line}` : file;
  return `${where}: ${severity}: ${message} [${code}]`;
}
