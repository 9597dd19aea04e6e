import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CONF } from './node.js';
import { describeScenarios } from './scenario.js';
import type { Site } from './site.js';

const SINGLETON = 'singleton: yes';

function configure(site: Site, command: string, ...settings: string[]): void {
  const lines = ['name: web', `command: ${command}`, SINGLETON, ...settings].join('\n');
  const sections = `metrics {\nlisten: 127.0.0.1:9864\n}\nsam {\nprocess {\n${lines}\n}\n}\n`;
  for (const { machine } of site.nodes) machine.edit(CONF, (text) => `${text}\n${sections}`);
}

async function allSay(site: Site, expected: RegExp): Promise<void> {
  for (const id of site.ids) await site.shows(id, expected);
}

function exportsMetric(site: Site, id: number, series: string): Promise<void> {
  return site.poll(series, async () => {
    const text = await site.node(id).get('metrics');
    return text.includes(series) ? undefined : 'it is missing';
  });
}

describeScenarios('A singleton in trouble', [
  {
    title: 'comes back after all nodes have given up',
    corosync: 'cannot',
    async run(site) {
      const dependency = join(site.folder, 'dependency');
      configure(
        site,
        `cat ${dependency} && exec sleep 600`,
        'policy: always',
        'max_restarts: 1',
        'retry_after: 8000',
      );
      await site.boot();
      for (const id of site.ids) await site.logs(id, /web: not restarted/);
      writeFileSync(dependency, 'connected\n');
      await site.logs(site.ids, /web: \| connected/);
    },
  },
  {
    title: 'moves if it is never healthy, and each status says when it runs nowhere',
    corosync: 'cannot',
    async run(site) {
      const file = join(site.folder, 'starts');
      const starts = (): string[] =>
        readFileSync(file, { encoding: 'utf8', flag: 'a+' }).match(/node\d/g) ?? [];
      const settings = [
        'health_command: false',
        'health_interval: 700',
        'backoff_max: 1000',
        'max_restarts: 1',
      ];
      configure(site, `hostname >>${file}; exec sleep 600`, ...settings);
      await site.boot();
      await site.until('six starts', () => (starts().length >= 6 ? undefined : starts().join()));
      assert.equal(new Set(starts()).size, 3, starts().join());
      await allSay(site, /runs on no node: web/);
      await exportsMetric(site, 1, 'coterie_program_state{program="web",state="failed"} 1');
      await exportsMetric(site, 1, 'coterie_program_restarts_total{program="web"} 1');
    },
  },
  {
    title: 'is in each status if one file lacks the line, and if no standby is left',
    corosync: 'cannot',
    async run(site) {
      configure(site, 'exec sleep 600');
      site.node(3).machine.edit(CONF, (text) => text.replace(SINGLETON, ''));
      await site.boot();
      await allSay(site, /Node 3: .*without its lock: web/);
      await exportsMetric(site, 3, 'coterie_problem{source="sam",kind="singleton_conflict"} 1');
      await site.node(2).coterie('sam', 'stop', 'web');
      await allSay(site, /Node 1: .*no standby.*: web/);
    },
  },
]);
