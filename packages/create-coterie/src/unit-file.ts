import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '@coterie/sdk';
import { decodeText } from '@coterie/sdk/host';
import { TEMPLATES } from './templates.js';

/** Their values depend on the project. */
const OWN_VALUE = /^\[\w+\] (Description|WorkingDirectory|ExecStart)=/;

/** Returns a report for each unit file of a daemon's project that lacks settings of this release's template. */
export function reviewUnitFiles(folder: string): string[] {
  const template = join(TEMPLATES, 'daemon', '__name__.service');
  return readdirSync(folder)
    .filter((name) => name.endsWith('.service'))
    .flatMap((name) => {
      const file = join(folder, name);
      const present = attempt(() => settingsIn(file)) ?? [];
      if (!present.some((line) => /^\[Service\] ExecStart=.*\bcoteried\b/.test(line))) return [];
      const wanted = settingsIn(template);
      const lacking = wanted.filter((line) => !OWN_VALUE.test(line) && !present.includes(line));
      if (lacking.length === 0) return [];
      const lines = lacking.map((line) => {
        const key = line.slice(0, line.indexOf('=') + 1);
        const other = present.findLast((each) => each.startsWith(key) && !wanted.includes(each));
        return `  ${line}${other === undefined ? '' : `   (yours: ${other.slice(key.length)})`}`;
      });
      const advice =
        'The file is unchanged. Add what you have not left out on purpose, and run "systemctl daemon-reload".';
      return [`${file} lacks these settings of this release:`, ...lines, advice].join('\n');
    });
}

/** Returns each setting as `[Section] Key=value`. See systemd.syntax(7). */
function settingsIn(file: string): string[] {
  const lines = decodeText(readFileSync(file))
    .split('\n')
    // In a workspace, the program is in the root.
    .map((line) => line.trim().replace(/ (\.\.\/)+node_modules\//, ' ./node_modules/'))
    .filter((line) => !/^[#;]/.test(line));
  const settings: string[] = [];
  let section = '';
  for (const line of lines.join('\n').replaceAll('\\\n', ' ').split('\n')) {
    if (line.startsWith('[')) section = line;
    else if (line.includes('='))
      settings.push(`${section} ${line.replaceAll(/\s+/g, ' ').replace(/ ?= ?/, '=')}`);
  }
  return settings;
}
