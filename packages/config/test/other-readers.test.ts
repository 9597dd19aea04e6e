import assert from 'node:assert/strict';
import { loaded, nodelist, totemWith } from './files.js';

/** The keys outside of the section quorum that these programs look up in the database. */
const READERS: Readonly<Record<string, readonly string[]>> = {
  dlm_controld: ['totem.rrp_mode', 'totem.cluster_name', 'nodelist.node.0.nodeid'],
  Pacemaker: ['nodelist.node.0.name', 'nodelist.node.0.ring0_addr', 'logging.debug'],
  'corosync-qdevice': [
    'totem.clear_node_high_bit',
    'totem.config_version',
    'nodelist.node.0.datacenterid',
    'logging.logger_subsys.QDEVICE.debug',
  ],
};

describe('settings that other programs read', () => {
  it('are in the database, and get no warning', () => {
    const { keys } = loaded(
      totemWith('rrp_mode: passive', 'clear_node_high_bit: yes', 'config_version: 2') +
        nodelist(['ring0_addr: 127.0.0.1', 'nodeid: 1', 'name: two', 'datacenterid: 1']) +
        'logging {\ndebug: off\nlogger_subsys {\nsubsys: QDEVICE\ndebug: on\n}\n}\n',
    );
    for (const [program, wanted] of Object.entries(READERS))
      for (const key of wanted) assert.ok(keys.has(key), `${key} for ${program}`);
  });
});
