import { declareErrors } from '@coterie/sdk';

/** The errors of this transport; docs/reference/errors.md is generated from this table too. */
export const errors = declareErrors({
  COTERIE_E_KNET_ADDRESS: {
    meaning:
      'A ringN_addr of this node is a host name without an address of the IP version in totem.ip_version.',
    remedy: 'Write an IP address into the nodelist, add the name to /etc/hosts, or change totem.ip_version.',
  },
  COTERIE_E_KNET_CRYPTO: {
    meaning:
      'The daemon cannot encrypt or authenticate packets as corosync.conf says. The message has the reason.',
    remedy:
      'Set crypto_hash whenever you set crypto_cipher, and make a key with "coterie keygen". If the message names an algorithm, choose another: the OpenSSL of Node.js does not allow it.',
  },
  COTERIE_E_KNET_EXECUTIVE: {
    meaning: '@coterie/core is too old for @coterie/transport-knet.',
    remedy: 'Install the same version of both packages.',
  },
  COTERIE_E_KNET_SEALING: {
    meaning: 'The environment variable COTERIE_KNET_SEALING has a value that is not possible here.',
    remedy: 'Remove the variable, or set it to "node".',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
