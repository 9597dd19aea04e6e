import { struct, u32, type AgreedSettings, type NodeId } from '@coterie/sdk';
import { json } from '@coterie/sdk/json';
import type { Stamp } from './stamp.js';

export const SERVICE = 75;
/** The longest file, in bytes. */
export const MAX_LENGTH = 128 * 1024;

/** The requests of programs. Each response has the number of its request. */
export const AdminRequest = { read: 0, apply: 1, stop: 2 } as const;
export const AdminMessage = {
  state: 0,
  propose: 1,
  vote: 2,
  cancel: 3,
  install: 4,
  installed: 5,
  stop: 6,
} as const;

export interface ApplyOptions {
  /** If true, the file is validated on all nodes but not installed. */
  readonly dryRun?: boolean | undefined;
  /** If true, the file is installed even if the cluster has no quorum, or would lose quorum as a result. */
  readonly force?: boolean | undefined;
  /** If true, the file is written even on nodes where pcs or Proxmox VE manages it. */
  readonly overrideOwner?: boolean | undefined;
  /** The text on which the change is based. The change is refused if the local file no longer contains this text. */
  readonly base?: string | undefined;
}

/** The changes that the new file makes on one node, or would make in a dry run. */
export interface NodeChange {
  readonly node: NodeId;
  readonly changed: readonly string[];
  readonly warnings: readonly string[];
  readonly errors: readonly string[];
}

export interface ApplyResult {
  /** Whether the file was installed. False after a dry run, or if all nodes already had the same file. */
  readonly applied: boolean;
  /** The value of `totem.config_version` in the file. */
  readonly version: string;
  readonly nodes: readonly NodeChange[];
  /** The nodes that are in the new nodelist but not in the ring. */
  readonly absent: readonly NodeId[];
}

export interface ApplyAnswer extends ApplyResult {
  /** Empty after a success. */
  readonly failures: readonly string[];
}

export interface LocalFile {
  readonly path: string;
  readonly text: string;
  /** The tool that manages the file. */
  readonly owner?: string | undefined;
  /** The sections that may contain secret settings, according to the schemas of the daemon's plugins. */
  readonly secretSections?: readonly string[] | undefined;
}

/** What a member tells the others about its configuration. */
export interface NodeState {
  /** The sequence of the ring, if the message is part of its synchronisation. */
  readonly ring?: number | undefined;
  /** The highest `config_version` of the file and the configuration in force. */
  readonly version: string;
  readonly stamp?: Stamp | undefined;
  readonly inForce: AgreedSettings;
  /** Absent if the same as `inForce`, or the file has errors. */
  readonly onDisk?: AgreedSettings | undefined;
}

/** `round` is the coordinator's number of this apply. */
export interface Proposal {
  readonly round: number;
  readonly text: string;
  readonly overrideOwner: boolean;
}

export interface Vote extends Omit<NodeChange, 'node'> {
  readonly coordinator: NodeId;
  readonly round: number;
  readonly settings?: AgreedSettings | undefined;
  readonly unlisted?: boolean | undefined;
  /** The node has this file already, apart from its version. */
  readonly same?: boolean | undefined;
}

const validators = new URL('validators.cjs', import.meta.url);
const text = { type: 'string' };
const flag = { type: 'boolean' };
const integer = { type: 'integer', minimum: 0 };
const version = { type: 'string', pattern: '^[0-9]{1,21}$' };
const lines = { type: 'array', items: text };
const settings = { type: 'object', additionalProperties: text };
const report = { changed: lines, warnings: lines, errors: lines };

function object(required: object, optional: object = {}): Record<string, unknown> {
  return { type: 'object', properties: { ...required, ...optional }, required: Object.keys(required) };
}

export const LocalFile = json<LocalFile>(
  object({ path: text, text }, { owner: text, secretSections: lines }),
  validators,
);
export const ApplyRequest = json<ApplyOptions & { readonly text: string }>(
  object({ text }, { dryRun: flag, force: flag, overrideOwner: flag, base: text }),
  validators,
);
export const ApplyAnswer = json<ApplyAnswer>(
  object({
    applied: flag,
    version,
    nodes: { type: 'array', items: object({ node: integer, ...report }) },
    absent: { type: 'array', items: integer },
    failures: lines,
  }),
  validators,
);
export const NodeState = json<NodeState>(
  object(
    { version, inForce: settings },
    { ring: integer, stamp: object({ version, ring: integer }), onDisk: settings },
  ),
  validators,
);
/** Also the message `install`. There, round 0 is a catch-up, for which no coordinator waits. */
export const Proposal = json<Proposal>(object({ round: integer, text, overrideOwner: flag }), validators);
/** Also the message `installed`. */
export const Vote = json<Vote>(
  object({ coordinator: integer, round: integer, ...report }, { settings, unlisted: flag, same: flag }),
  validators,
);
export const Cancel = struct({ round: u32 });
export const Stop = struct({ node: u32 });
