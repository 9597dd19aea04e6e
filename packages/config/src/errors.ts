import { declareErrors } from '@coterie/contract';

export const errors = declareErrors({
  COTERIE_E_CONFIG_CRYPTO_HASH: {
    meaning:
      'The configuration turns on encryption without authentication. Transport knet does not support that.',
    remedy: 'Add "crypto_hash: sha256" to the totem section on every node.',
  },
  COTERIE_E_CONFIG_ENCODING: {
    meaning: 'The configuration file is saved as UTF-16, which the daemon cannot read.',
    remedy: 'Save it as UTF-8 in your editor, or convert it with "iconv -f UTF-16 -t UTF-8 OLD > NEW".',
  },
  COTERIE_E_CONFIG_KEY: {
    meaning:
      'The daemon needs the key of the cluster to protect packets. It cannot read the key, or the key is too short.',
    remedy:
      'Copy the key file from another node to the path in the message. For a new cluster, make a key with "coterie keygen" and copy it to all nodes.',
  },
  COTERIE_E_CONFIG_REMOVED: {
    meaning: 'This machine was removed from its cluster, which a comment in its corosync.conf records.',
    remedy:
      'Disable the service. Or add the machine again: run "coterie cluster invite" on a node of the cluster, and the command that it prints here.',
  },
  COTERIE_E_CONFIG_SOURCE: {
    meaning: 'A setting comes from a file or an environment variable that is missing, empty or unreadable.',
    remedy: "Let the node's user read the file, or set the variable for the node's process and restart it.",
  },
  COTERIE_E_CONFIG_UNSUPPORTED: {
    meaning: 'The configuration uses a feature of corosync that Coterie does not have.',
    remedy:
      'On every node, remove the setting or section that the message names, or write the value that the message proposes.',
  },
  COTERIE_W_CONFIG_ACCOUNT: {
    meaning: 'A program in corosync.conf should run as a user who does not exist on this machine.',
    remedy: 'Create the user. The daemon then starts the program by itself.',
  },
  COTERIE_W_CONFIG_COMMENT: {
    meaning: 'A value contains a "#". The text after it looks like a comment, but it is part of the value.',
    remedy: 'Move the comment to a line of its own.',
  },
  COTERIE_W_CONFIG_DUPLICATE_NODE: {
    meaning: 'Two nodes in the nodelist have the same name, or the same address and port.',
    remedy:
      'Correct the name or address of one of them. If both run on one machine, give each a ring0_port of its own.',
  },
  COTERIE_W_CONFIG_ENCODING: {
    meaning: 'A line has special characters that are not saved as UTF-8. The daemon reads them as Latin-1.',
    remedy: 'Save the file as UTF-8.',
  },
  COTERIE_W_CONFIG_KEY_EXPOSED: {
    meaning:
      'Every user of this machine can read the key of the cluster. With the key, a user can read the packets of the cluster and forge others.',
    remedy:
      'Run "chmod o= FILE" with the file in the message. If you do not trust all users, also replace the key.',
  },
  COTERIE_W_CONFIG_LINK_MOVED: {
    meaning:
      'A reload has changed the address of a node on one link. The node stays connected over its other links.',
    remedy:
      'If all nodes run Coterie, do nothing. Nodes that run corosync refuse this change: there, remove the address with one reload and add the new one with the next.',
  },
  COTERIE_W_CONFIG_LOOPBACK: {
    meaning:
      "A host name in the nodelist resolves to a loopback address, which other machines cannot reach. Debian and Ubuntu write the host's own name into /etc/hosts as 127.0.1.1.",
    remedy:
      'Give the name its address on the cluster network in /etc/hosts, or write that address into the nodelist. Then restart the daemon.',
  },
  COTERIE_W_CONFIG_OWN_ADDRESS: {
    meaning:
      'This host has none of the addresses of its node now. A daemon would start, and be alone until one appears.',
    remedy: 'Bring the interface up and give it the address, or correct the nodelist.',
  },
  COTERIE_W_CONFIG_PLAINTEXT: {
    meaning:
      'The nodes send their packets unencrypted, and the configuration does not say that this is intended.',
    remedy:
      'To encrypt them, use transport knet with "crypto_cipher: aes256", "crypto_hash: sha256" and a key. If the network between the nodes is trusted, write "crypto_cipher: none".',
  },
  COTERIE_W_CONFIG_SECRET_EXPOSED: {
    meaning: 'The configuration file has a secret setting, and every user of this machine can read it.',
    remedy: 'Move the value into a file that only the daemon can read, and write "NAME_file: PATH".',
  },
  COTERIE_W_CONFIG_SOURCE: {
    meaning: 'A setting comes from an environment variable that this command lacks, so it was not checked.',
    remedy: "Make sure that the daemon's service sets the variable. To check the value, set it here too.",
  },
  COTERIE_W_CONFIG_SUSPICIOUS: {
    meaning: 'A value is valid and in force, but probably does not mean what its author has intended.',
    remedy: 'Correct the line, unless the message describes what you want.',
  },
  COTERIE_W_CONFIG_UNRESOLVED: {
    meaning: 'The daemon cannot reach a node, because it knows no address for it.',
    remedy:
      'If the node has no ring0_addr, write one. If its host name is unknown, correct it, add it to /etc/hosts or to the name server, or write the address instead.',
  },
  COTERIE_W_CONFIG_VALUE: {
    meaning:
      'A setting has a value that is not allowed. The daemon starts and interprets the value as corosync does.',
    remedy: 'Write one of the values that the message allows.',
  },
});

type Codes = typeof errors;
declare module '@coterie/contract' {
  interface DeclaredErrors extends Codes {}
}
