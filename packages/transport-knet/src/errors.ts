import { declareErrors } from '@coterie/sdk';

/** The errors of this transport; docs/reference/errors.md is generated from this table too. */
export const errors = declareErrors({
  COTERIE_E_KNET_ADDRESS: {
    meaning:
      'A ringN_addr of this node is a host name that does not resolve to an address of the IP version set in totem.ip_version.',
    remedy: 'Use an IP address in the nodelist, add the name to /etc/hosts, or change totem.ip_version.',
  },
  COTERIE_E_KNET_CRYPTO: {
    meaning:
      'The daemon cannot encrypt or authenticate packets in the way that corosync.conf specifies. The message gives the reason.',
    remedy:
      'Set crypto_hash whenever you set crypto_cipher, and generate a key with "coterie keygen". If the message names an algorithm, the OpenSSL library of Node.js does not allow that algorithm, so choose another.',
  },
  COTERIE_E_KNET_EXECUTIVE: {
    meaning: '@coterie/core is too old for @coterie/transport-knet.',
    remedy: 'Install the same version of both packages.',
  },
  COTERIE_E_KNET_SEALING: {
    meaning:
      'The environment variable COTERIE_KNET_SEALING is set to a value that is invalid or not supported on this machine.',
    remedy: 'Remove the variable, or set it to "node".',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
