import type { DoctorCheck, Finding } from '@coterie/cli-kit';
import { errors } from '../errors.js';
import { splitBrainWarnings } from '../singleton/split-brain.js';

export const check: DoctorCheck = ({ configuration }) => {
  if (configuration?.setting === undefined) return [];
  const findings = splitBrainWarnings(configuration.section, configuration.setting).map(
    ({ message, code }): Finding => ({
      severity: 'warning',
      what: `${message}. [${code}]`,
      hint: errors.COTERIE_W_SAM_FENCING.remedy,
    }),
  );
  return findings.length === 0 ? [] : [{ area: 'singletons', findings }];
};
