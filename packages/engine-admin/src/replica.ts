import { basename, dirname } from 'node:path';
import {
  type AgreedSettings,
  attempt,
  type ConfigurationEditor,
  type KeyFileEditor,
  type Logger,
  type NodeId,
  type ReloadReport,
} from '@coterie/sdk';
import { settingDifferences, truncatedReport, withRemovalMark } from '@coterie/sdk/host';
import { ownerOf } from './owner.js';
import { hasStampLine, stampOf, stamped, supersedes, versionOf, type Stamp } from './stamp.js';
import type { LocalFile, NodeState, Proposal, Vote } from './wire.js';

export type Verdict = Omit<Vote, 'coordinator' | 'round'>;

/** They change with the handshake of `coterie reload`, and a node that was down could not follow. */
const KEYS = /^totem\.(keyfile|secauth|crypto_cipher|crypto_hash)$/;

/** This node's copy of the cluster's corosync.conf. Its operations run one after the other, and do not throw. */
export class Replica {
  /** The files that are being installed, oldest first. */
  private readonly pending: string[] = [];
  private onDisk: AgreedSettings | undefined;
  private last: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly nodeId: NodeId,
    private readonly editor: ConfigurationEditor,
    private readonly log: Logger,
  ) {}

  get installing(): boolean {
    return this.pending.length > 0;
  }

  /** The file as it is about to be. Empty if it cannot be read. */
  get text(): string {
    return this.pending.at(-1) ?? this.read();
  }

  get file(): LocalFile {
    const [{ path, secretSections }, text] = [this.editor, this.read()];
    return { path, text, owner: ownerOf(path, text), ...(secretSections?.length && { secretSections }) };
  }

  get keyFile(): KeyFileEditor | undefined {
    return attempt(() => this.editor.keyFile?.());
  }

  /**
   * Whether this node takes a newer file from outside its ring. A cluster whose files Coterie has never written opens
   * no port.
   */
  get acceptsOffers(): boolean {
    const { path, text, owner } = this.file;
    const isManaged = hasStampLine(text) || basename(dirname(path)) === 'coterie';
    return isManaged && owner === undefined && this.keyFile !== undefined;
  }

  /** It counts a file that is being installed, so that a node that joins meanwhile gets that one. */
  get state(): NodeState {
    const { text, onDisk } = this;
    const inForce = this.editor.settings;
    const written = versionOf(text);
    const running = this.runningVersion;
    const version = `${written > running ? written : running}`;
    const stamp = stampOf(text);
    return { version, stamp: stamp?.version === version ? stamp : undefined, inForce, onDisk };
  }

  /** Whether this node has to install the file with this stamp, or at least to reload it. */
  lacks(offered: Stamp): boolean {
    const { version, stamp } = this.state;
    if (supersedes(offered, BigInt(version), stamp)) return true;
    const isWritten = stamp?.version === offered.version && stamp.ring === offered.ring;
    return isWritten && !this.installing && this.runningVersion < BigInt(offered.version);
  }

  /** Looks at the file again, which somebody may have edited. */
  refresh(): Promise<Verdict> {
    return this.queue(async () => {
      this.onDisk = undefined;
      const report = await this.editor.preview(this.read());
      const both = new Map([this.editor.settings, report.settings ?? {}].entries());
      if (settingDifferences(both).length > 0) this.onDisk = report.settings;
      return report;
    });
  }

  /** Checks a file, and writes nothing. */
  check(proposal: Proposal): Promise<Verdict> {
    return this.queue(() => this.examine(proposal));
  }

  /** The first phase of an apply: checks the file and stages it. */
  prepare(proposal: Proposal): Promise<Verdict> {
    return this.queue(async () => {
      const verdict = await this.examine(proposal);
      if (verdict.errors.length === 0) await this.editor.stage(proposal.text);
      return verdict;
    });
  }

  discard(): void {
    void this.queue(() => this.editor.discard().then(() => refused()));
  }

  /** The second phase, and a catch-up: installs the file and reloads it. */
  async install(proposal: Proposal): Promise<Verdict> {
    const { text } = proposal;
    this.pending.push(text);
    const verdict = await this.queue(async () => {
      // A node that catches up has not voted.
      const examined = await this.examine(proposal);
      if (examined.errors.length > 0) return examined;
      await this.editor.install(examined.unlisted ? withRemovalMark(text, this.nodeId) : text);
      this.log.info(`installed version ${versionOf(text)} of ${this.editor.path}`);
      this.onDisk = undefined;
      return examined.unlisted ? examined : this.editor.reload();
    });
    this.pending.shift();
    for (const error of verdict.errors) this.log.error(`cannot install version ${versionOf(text)}: ${error}`);
    return verdict;
  }

  /** Keeps this node stopped after a removal, which takes its vote first and stops it before it is unlisted. */
  async markRemoved(): Promise<void> {
    const { errors } = await this.queue(async () => {
      const { text, owner } = this.file;
      const hasVote = this.editor.settings[`quorum_votes of node ${this.nodeId}`] !== '0';
      if (!hasVote && owner === undefined && text !== '')
        await this.editor.install(withRemovalMark(text, this.nodeId));
      return refused();
    });
    for (const error of errors) this.log.error(`cannot record the removal, so disable the service: ${error}`);
  }

  private get runningVersion(): bigint {
    return BigInt(this.editor.settings['totem.config_version'] ?? 0);
  }

  private async examine({ text, overrideOwner }: Proposal): Promise<Verdict> {
    const { path, text: old, owner } = this.file;
    if (owner !== undefined && !overrideOwner)
      return refused(`${owner} manages ${path}: change it with ${owner}, or pass --override-owner`);
    const report: ReloadReport = await this.editor.preview(text);
    if (report.unlisted)
      return {
        ...refused(),
        warnings: ['it is not in the new nodelist, so its daemon stops'],
        unlisted: true,
      };
    if (report.changed.some((key) => KEYS.test(key)))
      return refused(
        'the key, cipher or hash would change: copy the files to all nodes, and run "coterie reload". For a new key alone, run "coterie rotate-key"',
      );
    const stamp = stampOf(text);
    if (report.errors.length === 0 && report.settings?.['totem.config_version'] !== stamp?.version)
      return refused('the version cannot be raised: add "config_version: 1" to the section totem');
    const same =
      stamp !== undefined &&
      stampOf(old) !== undefined &&
      stamped(old, stamp) === text &&
      versionOf(old) === this.runningVersion;
    return { ...report, same };
  }

  private read(): string {
    return attempt(() => this.editor.read()) ?? '';
  }

  private queue(operation: () => Promise<Verdict>): Promise<Verdict> {
    const next = this.last.then(operation).then(truncatedReport, (error: unknown) => refused(String(error)));
    this.last = next;
    return next;
  }
}

export function refused(...errors: string[]): Verdict {
  return { changed: [], warnings: [], errors };
}
