import type { Interpreted } from './interpret.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';
import { makesLink, type TotemSection } from './totem-section.js';

/**
 * Checks the `interface` sections: for errors that corosync refuses, and for settings that corosync understands in
 * another way than their author.
 */
export function checkInterfaces(totem: Interpreted, transport: string, problems: Problems): void {
  const seen = new Set<number>();
  ((totem.value as TotemSection).interface ?? []).forEach((section, index) => {
    const lineOf = (key: string): number =>
      totem.lines.get(`/interface/${index}/${key}`) ?? totem.lines.get(`/interface/${index}`) ?? 0;
    const { linknumber = 0, ringnumber } = section;
    if (linknumber > 0 && transport !== 'knet') {
      const message = `transport ${transport} has one link, with linknumber 0; knet has up to eight.`;
      if (makesLink(section, transport))
        problems.error('COTERIE_E_CONFIG_LINKS', lineOf('linknumber'), message);
      else problems.warning('COTERIE_W_CONFIG_IGNORED', lineOf('linknumber'), message);
    }
    if (ringnumber !== undefined && ringnumber !== '0') {
      problems.warning(
        'COTERIE_W_CONFIG_IGNORED',
        lineOf('ringnumber'),
        `"ringnumber: ${shown(ringnumber).slice(1, -1)}" named another ring in corosync 2. Now this section is about link ${linknumber}, and its settings count there. ` +
          'Remove it. For a second link, use transport knet with "linknumber: 1" and a ring1_addr for each node.',
      );
    } else if (ringnumber !== undefined) {
      problems.warning(
        'COTERIE_W_CONFIG_IGNORED',
        lineOf('ringnumber'),
        '"totem.interface.ringnumber" has no effect: linknumber has replaced it.',
      );
    } else if (seen.has(linknumber) && makesLink(section, 'knet')) {
      problems.warning(
        'COTERIE_W_CONFIG_TWICE',
        lineOf('linknumber'),
        `an earlier section is about link ${linknumber} too. If both have a setting, the one in this section counts.`,
      );
    }
    seen.add(linknumber);
    if ((section.ttl ?? 1) !== 1 && transport !== 'udp') {
      problems.error(
        'COTERIE_E_CONFIG_VALUE',
        lineOf('ttl'),
        'totem.interface.ttl is for transport udp only.',
      );
    }
  });
}
