import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { rotate } from '@coterie/test-support';
import { configure } from './overlaps.js';
import { describeScenarios, type Scenario } from './scenario.js';

/** Needs `$2` seconds to end, and then records whether its node still has quorum. */
const SAVER = `node=\${HOSTNAME#node}; exec 9<> <(:) >>"$1"
trap 'ending=yes' TERM
echo "started $node"
until [ "$ending" ]; do read -rt 0.05 -u 9; done
sleep "$2"
echo "saved $node" $(corosync-quorumtool -s | grep ^Quorate)`;

/** @param order returns the nodes in the order of their stops, which are `apart` milliseconds apart */
function stops(
  setting: string,
  how: string,
  apart: number,
  order: (slowest: number, others: number[]) => number[],
): Scenario {
  return {
    title: `lets a program with ${setting} end with quorum, ${how}`,
    corosync: 'cannot',
    async run(site) {
      const single = setting === 'singleton';
      const file = join(site.folder, 'records');
      const nodes = (pattern: RegExp): number[] =>
        Array.from(readFileSync(file, 'utf8').matchAll(pattern), ([, node]) => Number(node)).sort(
          (a, b) => a - b,
        );
      const started = (): number[] => nodes(/^started (\d)$/gm);
      writeFileSync(file, '');
      writeFileSync(join(site.folder, 'saver'), SAVER);
      const seconds = single ? '4' : '$(test $(hostname) = node1 && echo 4 || echo 0)';
      configure(
        site,
        `command: exec bash ${site.folder}/saver ${file} ${seconds}`,
        `${setting}: yes`,
        'kill_timeout: 60000',
      );
      await site.boot();
      await site.until('the starts', () =>
        started().length === (single ? 1 : 3) ? undefined : started().join(),
      );
      const slowest = started()[0]!;
      const others = site.ids.filter((id) => id !== slowest);
      await Promise.all(
        order(slowest, others).map((id, i) => delay(i * apart).then(() => site.node(id).stop())),
      );
      assert.deepEqual(nodes(/^saved (\d) Quorate: Yes$/gm), started());
      for (const node of site.nodes) assert.doesNotMatch(node.log(), /may need its vote/);
    },
  };
}

describeScenarios(
  'A stop of the whole cluster',
  ['singleton', 'requires_quorum'].flatMap((setting, i) => [
    ...rotate(i, [
      stops(setting, 'at once', 0, (slowest, others) => [...others, slowest]),
      stops(setting, 'if its node is the first', 1000, (slowest, others) => [slowest, ...others]),
    ]),
    stops(setting, 'if its node is the last', 2000, (slowest, others) => [...others, slowest]),
  ]),
);
