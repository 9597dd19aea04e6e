import { coreSchemas, declarationsOf, didYouMean, type Installed } from '@coterie/config';
import type { MemberConfiguration } from './configuration.js';
import { refused } from './refused.js';

/**
 * Refuses settings that nobody reads. If the name of a section is misspelt, its engine runs with the defaults, and passes
 * these on to all replicas.
 * @throws CoterieError COTERIE_E_MEMBER_OPTIONS
 */
export function refuseUnknownSections({ sections }: MemberConfiguration, installed: Installed): void {
  // Every member has the section quorum, also if another plugin has replaced the one that describes it.
  const known = new Set([...coreSchemas.keys(), 'quorum', ...declarationsOf(installed).pluginSchemas.keys()]);
  for (const [name, section] of Object.entries(sections))
    if (!known.has(name) && Object.keys(section).length > 0)
      throw refused(
        `"settings" has the section "${name}", which no engine or plugin of this member declares. Correct its name, or remove it.${didYouMean(name, known)}`,
      );
}
