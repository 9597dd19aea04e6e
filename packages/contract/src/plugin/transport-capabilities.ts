import type { TotemTransportSettings } from '../ports/transport.js';

/**
 * The features that a transport supports. The daemon validates corosync.conf against them before it runs any of the
 * plugin's code.
 */
export interface TransportCapabilities {
  /** The maximum number of links per node, which can be at most 8. Defaults to 1. */
  readonly links?: number;
  /**
   * Whether the transport can encrypt. If so, it receives the key and the settings `crypto_cipher` and `crypto_hash`.
   * Requires `reconfigure`, because a reload may change the key.
   */
  readonly encryption?: boolean;
  /**
   * The name that `coterie status` shows for the transport's encryption, such as `TLS 1.3`. Use `configured` if the
   * transport obeys `crypto_cipher` and `crypto_hash`. If you set this without `encryption`, it declares that the
   * transport always encrypts.
   */
  readonly cipher?: string;
  /**
   * Whether the transport accepts packets that are encrypted with `TransportContext.secondaryKey`. Requires
   * `encryption`.
   */
  readonly secondaryKey?: boolean;
  /**
   * Whether the transport obeys `learns_members`, so that a member which is not listed can join without a vote.
   * Requires `encryption`.
   */
  readonly learnsMembers?: boolean;
  /**
   * The protocol on which the transport listens. With `udp`, the default, the daemon may use the TCP port with the same
   * number for other purposes.
   */
  readonly protocol?: 'udp' | 'tcp';
  /** Whether the transport sends to an IP multicast group. If so, `mcastaddr` is checked and `ttl` is allowed. */
  readonly multicast?: boolean;
  /**
   * Whether the transport implements `Transport.reconfigure`. If it does not, changes to its settings take effect only
   * after a restart.
   */
  readonly reconfigure?: boolean;
  /** The value that applies if corosync.conf does not set `totem.ip_version`. Defaults to `ipv6-4`. */
  readonly ipVersion?: TotemTransportSettings['ipVersion'];
  /**
   * The highest node id that the transport supports. If this is set, each node needs an explicit `nodeid`, because ids
   * are not derived from addresses.
   */
  readonly maxNodeId?: number;
  /** The range and the default of `totem.netmtu`, in bytes. */
  readonly netmtu?: {
    readonly min?: number;
    readonly max?: number;
    readonly default?: number;
    /**
     * The number of bytes by which each cipher or hash reduces the default, keyed by the name of the cipher or hash.
     */
    readonly overhead?: Readonly<Record<string, number>>;
  };
  /** The settings that the transport adds to the section `totem`. */
  readonly totem?: TransportKeys;
  /** The settings that the transport adds to the section `totem.interface`. */
  readonly interface?: TransportKeys;
}

/** The settings that a transport adds to corosync.conf. Each property maps the name of a setting to its JSON Schema. */
export interface TransportKeys {
  readonly [key: string]: {
    readonly [keyword: string]: unknown;
    readonly default?: unknown;
    /** Whether the value 0 in corosync.conf selects the default, as it does for most of corosync's numeric settings. */
    readonly 'x-zero-is-default'?: boolean;
    /** Whether a change needs a restart, because a reload does not apply it. */
    readonly 'x-restart'?: boolean;
    /** The values that the transport supports, if they are only a subset of the values that corosync.conf allows. */
    readonly 'x-supported'?: readonly unknown[];
  };
}

const flag = { type: 'boolean', description: 'true or false' };

function range(minimum: number, maximum: number): object {
  return { type: 'integer', minimum, maximum, description: `a number from ${minimum} to ${maximum}` };
}

const bytes = range(256, 65_536);
const keys = {
  type: 'object',
  propertyNames: { pattern: '^[a-z][a-z0-9_]{0,59}$', description: 'a key of a-z, 0-9 and _' },
  additionalProperties: {
    type: 'object',
    properties: {
      type: { enum: ['string', 'integer', 'number', 'boolean'], description: 'the type of a single value' },
      'x-zero-is-default': flag,
      'x-restart': flag,
      'x-secret': { const: false, description: "false: a secret belongs into the plugin's own section" },
      'x-supported': { type: 'array', minItems: 1, description: 'a list of values' },
    },
    description: 'a JSON Schema like { "type": "integer", "default": 3 }',
  },
  description: 'an object with a JSON Schema for each key',
};

/** The part of the manifest's schema for {@link TransportCapabilities}. */
export const capabilitiesSchema = {
  type: 'object',
  properties: {
    links: range(1, 8),
    encryption: flag,
    cipher: { type: 'string', pattern: '^[ -~]{1,40}$', description: 'a name of up to 40 ASCII characters' },
    secondaryKey: flag,
    learnsMembers: flag,
    protocol: { enum: ['udp', 'tcp'], description: 'udp or tcp' },
    multicast: flag,
    reconfigure: flag,
    ipVersion: { enum: ['ipv4', 'ipv6', 'ipv4-6', 'ipv6-4'], description: 'a value of totem.ip_version' },
    maxNodeId: range(1, 0xffff_ffff),
    netmtu: {
      type: 'object',
      properties: {
        min: bytes,
        max: bytes,
        default: bytes,
        overhead: {
          type: 'object',
          additionalProperties: range(0, 65_536),
          description: 'an object like { "sha256": 32 }',
        },
      },
      additionalProperties: false,
      description: 'an object like { "default": 1400, "max": 9000 }',
    },
    totem: keys,
    interface: keys,
  },
  additionalProperties: false,
  description: 'an object with capabilities like { "links": 2 }',
};

/** Finds conflicts that a schema cannot express. */
export function capabilityConflicts([name, declared]: [string, TransportCapabilities]): string[] {
  const { encryption, reconfigure, netmtu: { min = 0, max = Infinity } = {} } = declared;
  return [
    ...(encryption && !reconfigure ? ['encryption needs "reconfigure": true'] : []),
    ...(['secondaryKey', 'learnsMembers'] as const)
      .filter((capability) => declared[capability] && !encryption)
      .map((capability) => `${capability} needs "encryption": true`),
    ...(min > max ? [`netmtu has the empty range ${min}..${max}`] : []),
  ].map((conflict) => `coterie.transports.${name}.${conflict}`);
}
