import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt, type Member } from '@coterie/sdk';
import { decodeText } from '@coterie/sdk/host';
import { validateManifest, type TransportCapabilities } from '@coterie/sdk/manifest';
import type { Demand } from './demand.js';
import { packageUnderTest } from './package-under-test.js';
import { keyRules } from './transport/keys.js';
import { lifecycleRules } from './transport/lifecycle.js';
import { memoryRules } from './transport/memory.js';
import { packetRules } from './transport/packets.js';
import { Rig } from './transport/rig.js';

/** Describes a transport and the addresses that its nodes can use, for testing with `transportConformance`. */
export interface TransportSubject {
  /**
   * The folder of the plugin's package. The suite loads the code that the manifest names, so build the package first.
   */
  readonly folder: string | URL;
  /** The value of `totem.transport` that selects the transport. */
  readonly name: string;
  /** The plugin's section of corosync.conf, in the form that it has after schema validation. It is empty by default. */
  readonly section?: Readonly<Record<string, unknown>>;
  /**
   * Whether to also check rules that a ring can run without, although less well. For example, `close` should send the
   * node's leave message and release all resources. Default false.
   */
  readonly strict?: boolean;
  /** Returns nodes with the ids 1 to `count`, at addresses on this machine where their transports can be opened now. */
  members(count: number): readonly Member[] | Promise<readonly Member[]>;
}

/**
 * Returns the conformance tests for a transport, which run in real time. Delivery is best effort, so the tests resend
 * each packet until it arrives: a transport that loses some packets passes, and one that changes a packet fails. The
 * tests of a capability are included only if the manifest declares it.
 *
 * @example for (const { title, run } of transportConformance(subject)) it(title, run);
 */
export function transportConformance(subject: TransportSubject): readonly Demand[] {
  const { folder, name, section = {}, strict = false } = subject;
  const declared = declaredBy(subject);
  const rules = [...packetRules, ...memoryRules, ...lifecycleRules, ...keyRules].filter(
    (rule) => (strict || !rule.strict) && (rule.applies === undefined || rule.applies(declared)),
  );
  return [
    {
      title: 'passes the checks that a daemon makes before it runs a plugin',
      run: async () => {
        const { found } = await packageUnderTest(folder);
        assert.ok(found.manifest.transports.includes(name), 'its manifest names the transport');
      },
    },
    ...rules.map((rule): Demand => ({
      title: rule.title,
      run: async () => {
        const { loaded } = await packageUnderTest(folder);
        const members = await subject.members(rule.nodes);
        await new Rig({ loaded, name, section, declared, members, strict }).run(rule);
      },
    })),
  ];
}

/** Returns no capabilities for a manifest that is missing or invalid, because each test reports that. */
function declaredBy({ folder, name }: TransportSubject): TransportCapabilities {
  const file = join(typeof folder === 'string' ? folder : fileURLToPath(folder), 'package.json');
  const checked = validateManifest(
    attempt(() => (JSON.parse(decodeText(readFileSync(file))) as { coterie?: unknown }).coterie),
  );
  return ('manifest' in checked ? checked.manifest.transportCapabilities?.[name] : undefined) ?? {};
}
