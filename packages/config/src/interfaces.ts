import type { ChosenTransport } from './capabilities.js';
import type { Interpreted } from './interpret.js';
import { linkLimit } from './node-links.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';
import { makesLink, type TotemSection } from './totem-section.js';

/**
 * Checks the `interface` sections: for errors that corosync refuses, and for settings that corosync understands in
 * another way than their author.
 * @param links the numbers of the links that the nodes have
 */
export function checkInterfaces(
  totem: Interpreted,
  transport: ChosenTransport,
  links: readonly number[],
  problems: Problems,
): void {
  const seen = new Set<number>();
  ((totem.value as TotemSection).interface ?? []).forEach((section, index) => {
    const line = totem.lines.get(`/interface/${index}`) ?? 0;
    const lineOf = (key: string): number => totem.lines.get(`/interface/${index}/${key}`) ?? line;
    const { linknumber = 0, ringnumber } = section;
    const noSuchLink = (line: number, message: string): void => {
      if (makesLink(section, transport)) problems.error('COTERIE_E_CONFIG_LINKS', line, message);
      else problems.warning('COTERIE_W_CONFIG_IGNORED', line, message);
    };
    if (linknumber >= transport.links) {
      // The schema refuses a number above 7.
      if (transport.links < 8) noSuchLink(lineOf('linknumber'), linkLimit(transport));
    } else if (transport.links > 1 && links.length > 0 && !links.includes(linknumber)) {
      noSuchLink(line, `there is no link ${linknumber}: no node has a ring${linknumber}_addr.`);
    }
    if (ringnumber !== undefined) {
      const message =
        ringnumber === '0'
          ? '"totem.interface.ringnumber" has no effect: linknumber has replaced it.'
          : `"ringnumber: ${shown(ringnumber).slice(1, -1)}" named another ring in corosync 2. Now this section is about link ${linknumber}, and its settings count there. ` +
            'Remove it. For a second link, use transport knet with "linknumber: 1" and a ring1_addr for each node.';
      problems.warning('COTERIE_W_CONFIG_IGNORED', lineOf('ringnumber'), message);
    } else if (seen.has(linknumber) && makesLink(section)) {
      problems.warning(
        'COTERIE_W_CONFIG_TWICE',
        lineOf('linknumber'),
        `an earlier section is about link ${linknumber} too. If both have a setting, the one in this section counts.`,
      );
    }
    seen.add(linknumber);
    if ((section.ttl ?? 1) !== 1 && !transport.multicast) {
      problems.error(
        'COTERIE_E_CONFIG_VALUE',
        lineOf('ttl'),
        `totem.interface.ttl is for multicast, which transport ${transport.name} does not use.`,
      );
    }
  });
}
