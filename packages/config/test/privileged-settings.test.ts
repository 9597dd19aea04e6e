import assert from 'node:assert/strict';
import { privilegedChanges } from '../dist/privileged-settings.js';

describe('the settings that a ring without a key cannot change', () => {
  const file = (text: string): string => text.replaceAll(/; |(?<=\{) /g, '\n');

  it('are not timers, nodes, votes or the level of the log', () => {
    const sam = 'sam { process { command: a; }; }; ';
    const ordinary =
      'totem { token: 1; }; nodelist { node { nodeid: 1; }; }; quorum { two_node: 1; }; logging { debug: on; logfile_priority: info; }';
    assert.deepEqual(privilegedChanges(file(sam), file(sam + ordinary)), []);
  });

  it('are commands, paths and users, however they are spelled', () => {
    for (const [text, key] of [
      ['sam { process { command: a; }; }', 'sam.process.command'],
      ['sam.process.0.command: a', 'sam.process.0.command'],
      ['uidgid { uid: 7; }', 'uidgid.uid'],
      ['readers { gid: 7; }', 'readers.gid'],
      ['plugin { totem { token: 1; }; }', 'plugin.totem.token'],
      ['totemic { token: 1; }', 'totemic.token'],
      ['system { state_dir: /etc; }', 'system.state_dir'],
      ['totem { keyfile: /etc/passwd; }', 'totem.keyfile'],
      ['logging { logger_subsys { logfile: /etc/passwd; }; }', 'logging.logger_subsys.logfile'],
      ['quorum { device.heuristics.exec_a: b; }', 'quorum.device.heuristics.exec_a'],
    ] as const) {
      assert.deepEqual(privilegedChanges('', file(text)), [key]);
      assert.deepEqual(privilegedChanges(file(text), ''), [key]);
    }
  });

  it('are reported with a path of at most 255 characters, however deep the sections are nested', () => {
    const text = `${'section {\n'.repeat(100)}key: 1\n${'}\n'.repeat(100)}`;
    assert.deepEqual(privilegedChanges('', text), ['section.'.repeat(100).slice(0, 255)]);
  });

  it('include a user that moves to another program', () => {
    const before = 'sam { process { command: a; user: u; }; process { command: b; }; }';
    const after = 'sam { process { command: a; }; process { user: u; command: b; }; }';
    assert.deepEqual(privilegedChanges(file(before), file(after)), ['sam.process.user']);
  });
});
