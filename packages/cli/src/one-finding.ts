import type { Finding } from '@coterie/cli-kit';

export function oneWarning(what: string, hint: string): Finding[] {
  return [{ severity: 'warning', what, hint }];
}

export function oneError(what: string, hint: string): Finding[] {
  return [{ severity: 'error', what, hint }];
}
