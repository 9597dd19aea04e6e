import { readFileSync, statSync } from 'node:fs';
import type { ConfigurationFault } from '@coterie/sdk';
import { decodeText, SPECIAL_FILE } from '@coterie/sdk/host';
import '../errors.js';
import { exposureOf, SECRET_FILES } from './exposure.js';
import type { Section } from './settings.js';
import { tokensIn } from './token-file.js';

/** Returns what `coteried -t` and `coterie doctor` report about the files with secrets that the section names. */
export function checkFiles(section: Section): ConfigurationFault[] {
  const faults: ConfigurationFault[] = [];
  const seen = new Set<string>();
  for (const name of SECRET_FILES) {
    const file = section[name];
    if (file === undefined) continue;
    const report = (isError: boolean, message: string): void =>
      void faults.push({
        setting: `http.${name}`,
        message: `${name}: ${message}`,
        ...(isError
          ? { code: 'COTERIE_E_CONFIG_CREDENTIALS', severity: 'error' }
          : { code: 'COTERIE_W_HTTP_CREDENTIALS', severity: 'warning' }),
      });
    try {
      const exposure = exposureOf(file);
      if (exposure !== undefined) report(exposure.isRefused, exposure.message);
      // Reading a FIFO would block.
      if (name.endsWith('token_file') && statSync(file, SPECIAL_FILE).isFile())
        tokensIn(decodeText(readFileSync(file)), seen, (fault) => report(true, `${file}, ${fault}`));
    } catch (error) {
      // The file may exist only on the node, or be readable only for the daemon's user.
      report(false, `the file was not checked: ${(error as Error).message}`);
    }
  }
  return faults;
}
