import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { untilNone } from '../until.js';
import { Background } from './background.js';
import type { Cluster } from './cluster.js';

const PATIENCE = 60_000;

/** The folders of which each node needs its own copy: `own` of the cluster's plan. */
export const pacemakerFolders = { run: '/run', pacemaker: '/var/lib/pacemaker' } as const;

/** With these folders a cluster can have fencing: the last one takes the fence agent. */
export const fencingFolders = { ...pacemakerFolders, agents: '/usr/lib/stonith/plugins/external' } as const;

/** The resource of a cluster: its name, and an agent of the provider `pacemaker`. */
export interface Resource {
  readonly name: string;
  readonly agent: string;
}

/** Pacemaker on each node of a cluster. It runs one resource. */
export class Pacemaker {
  private readonly running = new Map<number, Background>();

  constructor(
    private readonly cluster: Cluster,
    private readonly resource: Resource,
  ) {
    const fences = cluster.plan.own === fencingFolders;
    for (const { id } of cluster.nodes) {
      const folder = join(cluster.folder, `${id}`, 'pacemaker');
      for (const name of ['blackbox', 'cib', 'cores', 'pengine']) mkdirSync(join(folder, name));
      writeFileSync(join(folder, 'cib', 'cib.xml'), cib(resource, fences), { mode: 0o600 });
      if (fences)
        writeFileSync(join(folder, '../agents/switch'), fenceAgent(cluster.folder), { mode: 0o755 });
      execFileSync('chown', ['-R', 'hacluster:haclient', folder]);
    }
  }

  start(id: number): void {
    const log = ['PCMK_logfile=none', 'PCMK_logfacility=none', 'PCMK_stderr=yes'];
    // Pacemaker can answer a fatal error with a reboot of the machine.
    const command = ['setpriv', '--bounding-set', '-sys_boot', 'env', ...log, 'pacemakerd', '-f'];
    this.running.set(id, new Background(this.cluster.node(id).beside(...command)));
  }

  /** Waits until Pacemaker wants this node fenced, and confirms that when `powerOff` has ended. */
  async fences(id: number, powerOff: () => Promise<void>): Promise<void> {
    const request = join(this.cluster.folder, `fence-node${id}`);
    const tails = () => [...this.running.values()].map(({ tail }) => tail).join('\n');
    await untilNone(() => (existsSync(request) ? undefined : tails()), `the fencing of node ${id}`, PATIENCE);
    await powerOff();
    rmSync(request);
  }

  /** The nodes that Pacemaker waits to have fenced. */
  get unconfirmed(): string[] {
    return readdirSync(this.cluster.folder).filter((name) => name.startsWith('fence-'));
  }

  /** Stops Pacemaker on a node. Unless the cluster is in maintenance mode, it moves the resource first. */
  async stop(id: number): Promise<void> {
    await this.running.get(id)!.end('SIGTERM');
  }

  async dispose(): Promise<void> {
    await Promise.all([...this.running.values()].map((each) => each.end('SIGKILL')));
  }

  /**
   * Waits until exactly these nodes are online, and agree on the coordinator and on the node with the resource.
   *
   * @returns the node with the resource
   */
  async settled(...ids: readonly number[]): Promise<number> {
    let runsOn = 0;
    await untilNone(
      async () => {
        const views = await Promise.all(ids.map((id) => this.seenBy(id)));
        const first = views[0]!;
        runsOn = first.runsOn;
        const all = views.every(
          (view) =>
            view.online === ids.map((id) => `node${id}`).join(' ') &&
            ids.includes(view.coordinator) &&
            view.coordinator === first.coordinator &&
            ids.includes(view.runsOn) &&
            view.runsOn === runsOn,
        );
        const report = () => views.map(({ output }, i) => `${output}\n${this.running.get(ids[i]!)!.tail}`);
        return all ? undefined : report().join('\n');
      },
      `Pacemaker on ${ids.join()}`,
      PATIENCE,
    );
    return runsOn;
  }

  /** Runs a tool of Pacemaker on a node, and returns its output. */
  async tool(id: number, ...command: string[]): Promise<string> {
    const { code, output } = await this.cluster.node(id).run(...command);
    assert.equal(code, 0, `${command.join(' ')}: ${output}`);
    return output;
  }

  /** Returns what a node reports: the coordinator, the nodes that are online, and the node with the resource. */
  private async seenBy(id: number) {
    const { output } = await this.cluster.node(id).run('crm_mon', '-1');
    const [, coordinator] = /Current DC: node(\d) .* partition with quorum$/m.exec(output) ?? [];
    const [, online] = /^ +\* Online: \[ (.*) \]$/m.exec(output) ?? [];
    const place = new RegExp(`^ +\\* ${this.resource.name}\\s.*Started node(\\d)`, 'm');
    const [, runsOn] = place.exec(output) ?? [];
    return { coordinator: Number(coordinator), online, runsOn: Number(runsOn), output };
  }
}

/** A power switch: it makes a file for each request, and reports success when the test has removed that. */
function fenceAgent(folder: string): string {
  return `#!/bin/sh
case $1 in
  reset | off) touch ${folder}/fence-$2; while [ -e ${folder}/fence-$2 ]; do sleep 0.1; done ;;
  gethosts) echo node1 node2 node3 ;;
  getinfo-xml) echo '<parameters/>' ;;
  getinfo-*) echo switch ;;
esac
`;
}

/**
 * A resource that moves when its node is lost, with or without fencing, and stays where it is when a node comes back. Pacemaker raises the
 * feature set to its own version.
 */
function cib({ name, agent }: Resource, fences: boolean): string {
  const device = '<primitive id="switch" class="stonith" type="external/switch"/>';
  return `
<cib crm_feature_set="3.0.0" validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="fencing" name="stonith-enabled" value="${fences}"/>
        <nvpair id="late-nodes" name="startup-fencing" value="false"/>
        <nvpair id="patience" name="dc-deadtime" value="3s"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <primitive id="${name}" class="ocf" provider="pacemaker" type="${agent}">
        <operations><op id="look" name="monitor" interval="5s"/></operations>
      </primitive>
      ${fences ? device : ''}
    </resources>
    <constraints/>
    <rsc_defaults>
      <meta_attributes id="defaults"><nvpair id="stay" name="resource-stickiness" value="1"/></meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
`;
}
