import { safeU64, struct, u32, type ReloadReport } from '@coterie/sdk';
import { json } from '@coterie/sdk/json';

/** The requests of the service `reload`. */
export const ReloadRequest = { reload: 0, rotateKey: 1 } as const;
export const ReloadResponse = { reload: 0, rotateKey: 1 } as const;

/** The messages between members. */
export const ReloadMessage = { present: 0, check: 1, verdict: 2, keyStep: 3, keyAnswer: 4 } as const;

const validators = new URL('validators.cjs', import.meta.url);
const lines = { type: 'array', items: { type: 'string' } };
const report = { changed: lines, warnings: lines, errors: lines };
const text = { type: 'string' };
const protection = object({ method: text, fingerprint: text });
const settings = { type: 'object', additionalProperties: text };
const verdict = object(report, { protection, settings, unlisted: { type: 'boolean' } });

function object(required: object, optional: object = {}): object {
  return { type: 'object', properties: { ...required, ...optional }, required: Object.keys(required) };
}

/** Tells that the sender takes part, in the ring that is being synchronised. */
export const Present = struct({ ring: struct({ representative: u32, sequence: safeU64 }) });
/** Makes each member read its file. `round` is the sender's number of this reload. */
export const Check = struct({ round: u32 });
/** Reports what a member's file would change to the node that has asked. */
export const Verdict = struct({ asker: u32, round: u32, report: json<ReloadReport>(verdict, validators) });

/** The changes that a reload has made on a node, or would have made. */
export interface NodeReport extends Omit<ReloadReport, 'protection' | 'settings' | 'unlisted'> {
  readonly node: number;
}

/** The result of a reload. If `applied` is false, no node has changed its configuration. */
export interface ReloadResult {
  readonly applied: boolean;
  readonly nodes: readonly NodeReport[];
  /**
   * The settings that must be equal on all nodes but differ between their files, with one line for each setting. Absent
   * if there are none.
   */
  readonly differences?: readonly string[];
  /**
   * The members whose files were not compared, because they run corosync. Absent if there are none.
   */
  readonly uncompared?: readonly number[];
  /**
   * The running nodes that are no longer listed in any file. They keep their old configuration. Absent if there are
   * none.
   */
  readonly removed?: readonly number[];
  /** The listed nodes that the reload has not reached, because they are not in the ring. Absent if there are none. */
  readonly unreached?: readonly number[];
}

const ids = { type: 'array', items: { type: 'integer' } };
const nodeReport = object({ node: { type: 'integer' }, ...report });
const result = object(
  { applied: { type: 'boolean' }, nodes: { type: 'array', items: nodeReport } },
  { differences: lines, uncompared: ids, removed: ids, unreached: ids },
);
export const ReloadAnswer = struct({ result: json<ReloadResult>(result, validators) });

/** A step of a key rotation, from the node that a program has asked. `round` is its number of this rotation. */
export interface KeyStep {
  readonly round: number;
  readonly step: 'offer' | 'stage' | 'install' | 'cancel';
  /** The sender's public key, in an `offer`. */
  readonly publicKey?: string;
  /** With `stage`: by node id, the new key that only this node can open. */
  readonly sealed?: Readonly<Record<string, string>>;
}

export interface KeyAnswer extends Omit<KeyStep, 'sealed'> {
  readonly asker: number;
  readonly error?: string;
}

const step = {
  round: { type: 'integer' },
  step: { type: 'string', enum: ['offer', 'stage', 'install', 'cancel'] },
};
export const KeyStep = json<KeyStep>(object(step, { publicKey: text, sealed: settings }), validators);
export const KeyAnswer = json<KeyAnswer>(
  object({ ...step, asker: { type: 'integer' } }, { publicKey: text, error: text }),
  validators,
);
/** Why a rotation has failed, a line each. */
export const RotationAnswer = json<readonly string[]>(lines, validators);
