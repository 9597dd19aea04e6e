import { readFile } from 'node:fs/promises';
import { Args, DaemonCommand, Flags, paint, printable } from '@coterie/cli-kit';
import type { ApplyResult } from '@coterie/engine-admin/client';
import { CoterieError } from '@coterie/sdk';
import { planOf, pluginProject } from '../../plugins/project.js';

export default class ConfigApply extends DaemonCommand {
  static override summary = 'Check a corosync.conf on all nodes, and install it on all of them or on none';
  static override description =
    "Shows how the file differs from this node's current file. The command then increases totem.config_version, installs the file, keeps the old file as corosync.conf.previous, and reloads the configuration. A node that is down receives the file when it returns. The exit code is 1 if the file was refused or if a node did not confirm the installation.";
  static override enableJsonFlag = true;
  static override args = { file: Args.string({ description: 'The new file', required: true }) };
  static override flags = {
    'dry-run': Flags.boolean({ summary: 'Only check the file and show the difference' }),
    force: Flags.boolean({
      summary:
        'Install the file even if the cluster has no quorum, or would lose quorum because of the change',
    }),
    'override-owner': Flags.boolean({ summary: 'Write the file even where pcs or Proxmox VE manages it' }),
  };

  async run(): Promise<ApplyResult> {
    const { args, flags } = await this.parse(ConfigApply);
    // "--help" imports every command.
    const { textOf } = await import('@coterie/config');
    const { AdminClient, comparable } = await import('@coterie/engine-admin/client');
    const { configDiff } = await import('../../config-diff.js');
    const bytes = await readFile(args.file).catch((cause: Error) => {
      throw new CoterieError('COTERIE_E_CONFIG_READ', `cannot read ${args.file}: ${cause.message}`, {
        cause,
      });
    });
    const { text } = textOf(bytes);
    await using admin = await AdminClient.connect({ runDir: this.runDir(flags) });
    const { path, text: base, secretSections = [] } = await admin.read();
    const diff = configDiff(comparable(base), comparable(text), [
      ...secretSections,
      ...(await installedSecretSections()),
    ]);
    if (diff.length > 0) this.log(`--- ${printable(path)}\n+++ ${printable(args.file)}`);
    for (const line of diff.map((each) => printable(each.replaceAll('\t', '    ').trimEnd())))
      this.log(line.startsWith('+') ? paint.good(line) : line.startsWith('-') ? paint.bad(line) : line);
    const { 'dry-run': dryRun, 'override-owner': overrideOwner, force } = flags;
    const result = await admin.apply(text, { base, dryRun, force, overrideOwner });
    this.report(result, dryRun);
    return result;
  }

  private report({ applied, version, nodes, absent }: ApplyResult, dryRun: boolean): void {
    for (const { node, changed, warnings } of nodes) {
      this.log(printable(`node ${node}: changes: ${changed.join(' ') || 'nothing'}`));
      for (const warning of warnings) this.log(`  ${printable(warning)}`);
    }
    for (const node of absent) this.log(`node ${node}: not in the ring; it gets the file when it returns`);
    if (applied) this.log(`Installed version ${version} on all running nodes.`);
    else if (dryRun) this.log('All running nodes accept the file. Nothing has changed.');
    else this.log('All running nodes have this file already.');
  }
}

/** The daemon does not know a plugin that was installed after its start. */
async function installedSecretSections(): Promise<string[]> {
  const { declarationsOf, secretSections } = await import('@coterie/config');
  try {
    return secretSections(declarationsOf(await planOf(pluginProject())));
  } catch {
    // The command needs no project.
    return [];
  }
}
