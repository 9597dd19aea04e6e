import type { ConfigurationFault } from '@coterie/sdk';
import type { SamSection } from '../daemon/configured.js';

/** Returns the value of a key of corosync.conf. */
type Setting = (key: string) => unknown;

/** Warns of singletons under quorum rules that let both sides of a partition be quorate. */
export function splitBrainWarnings({ process = [] }: SamSection, setting: Setting): ConfigurationFault[] {
  const index = process.findIndex(({ singleton }) => singleton);
  const cause = index < 0 ? undefined : splitBrainCause(setting);
  if (cause === undefined) return [];
  const message = `${cause}, both sides of a partition can be quorate: only fencing keeps the singleton ${process[index]!.name} from running twice`;
  return [
    {
      code: 'COTERIE_W_SAM_FENCING',
      severity: 'warning',
      message,
      setting: `sam.process.${index}.singleton`,
    },
  ];
}

function splitBrainCause(setting: Setting): string | undefined {
  const number = (name: string): number => Number(setting(`quorum.${name}`) ?? 0);
  const votes = listedVotes(setting);
  if (votes.length === 1) return undefined;
  if (setting('quorum.provider') !== 'corosync_votequorum') return undefined;
  if (number('two_node') && !number('auto_tie_breaker')) return 'with quorum.two_node';
  // In these cases, corosync-qdevice keeps its vote when it loses the server.
  const algorithm = setting('quorum.device.net.algorithm');
  if (algorithm === '2nodelms') return 'with the algorithm 2nodelms';
  if (algorithm === 'lms' && number('wait_for_all')) return 'with the algorithm lms and quorum.wait_for_all';
  const expected = number('expected_votes');
  const quorum = Math.floor(expected / 2) + 1;
  const isLow = expected > 0 && 2 * quorum <= votes.reduce((sum, each) => sum + each, 0);
  return isLow ? `with quorum.expected_votes ${expected}` : undefined;
}

function listedVotes(setting: Setting): number[] {
  const votes: number[] = [];
  const ofNext = (name: string): unknown => setting(`nodelist.node.${votes.length}.${name}`);
  while (ofNext('nodeid') ?? ofNext('ring0_addr')) votes.push(Number(ofNext('quorum_votes') ?? 1));
  return votes;
}
