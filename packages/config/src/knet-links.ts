import type { KnetLinkSettings } from '@coterie/sdk';
import { linkSection, type TotemSection } from './totem-section.js';

/** DEFAULT_PORT of totemconfig.c. */
const DEFAULT_PORT = 5405;
const DEFAULT_PRECISION = 2048;
const DEFAULT_PONG_COUNT = 2;

/** The UDP port of a link: `mcastport`, which udp and udpu have for link 0. */
export function linkPort(totem: TotemSection, link: number): number {
  return linkSection(totem, link).mcastport || DEFAULT_PORT + link;
}

/**
 * The links with corosync's defaults (configure_link_params and calc_knet_ping_timers in totemconfig.c). 0 means the
 * default too.
 * @param token the effective token timeout in milliseconds, from which the ping timers follow
 */
export function knetLinks(
  totem: TotemSection,
  links: readonly number[],
  token: number,
): readonly KnetLinkSettings[] {
  return links.map((link) => {
    const section = linkSection(totem, link);
    const pongCount = section.knet_pong_count || DEFAULT_PONG_COUNT;
    return {
      link,
      port: linkPort(totem, link),
      priority: section.knet_link_priority || 1,
      pingInterval: section.knet_ping_interval || Math.trunc(token / (2 * pongCount)),
      pingTimeout: section.knet_ping_timeout || Math.trunc(token / pongCount),
      pingPrecision: section.knet_ping_precision || DEFAULT_PRECISION,
      pongCount,
    };
  });
}
