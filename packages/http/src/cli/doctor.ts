import type { DoctorCheck, Finding } from '@coterie/cli-kit';
import { describeError } from '@coterie/sdk/host';
import { checkFiles } from '../daemon/file-check.js';
import type { Section } from '../daemon/settings.js';

export const check: DoctorCheck = ({ configuration }) => {
  if (configuration === undefined) return [];
  const findings = checkFiles(configuration.section as unknown as Section).map(
    ({ severity = 'error', message, code }): Finding => ({
      severity,
      what: `${message}. [${code}]`,
      hint: describeError(code)?.remedy ?? '',
    }),
  );
  return findings.length === 0 ? [] : [{ area: 'http', findings }];
};
