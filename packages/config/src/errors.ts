import { declareErrors } from '@coterie/contract';

export const errors = declareErrors({
  COTERIE_E_CONFIG_CRYPTO_HASH: {
    meaning:
      'The configuration turns on encryption without authentication. The knet transport does not support this combination.',
    remedy: 'Add "crypto_hash: sha256" to the totem section on every node.',
  },
  COTERIE_E_CONFIG_ENCODING: {
    meaning:
      'The configuration file contains a NUL character. This usually means that it is saved as UTF-16, which the daemon cannot read.',
    remedy: 'Save it as UTF-8 in your editor, or convert it with "iconv -f UTF-16 -t UTF-8 OLD > NEW".',
  },
  COTERIE_E_CONFIG_KEY: {
    meaning:
      'The daemon needs the cluster key to protect packets, but it cannot read the key or the key is too short.',
    remedy:
      'Copy the key file from another node to the path in the message. For a new cluster, generate a key with "coterie keygen" and copy it to all nodes.',
  },
  COTERIE_E_CONFIG_PLAINTEXT: {
    meaning:
      'A line of the configuration asks for encryption, but does not turn it on. Examples are "secauth: yes", a misspelt "crypto_cipher", a "keyfile" without a cipher, and "secauth: on" together with "crypto_cipher: none" and "crypto_hash: none". The error is also reported if a key exists and a knet configuration names no cipher, because corosync 3.2 then encrypts and corosync 3.1 does not.',
    remedy:
      'To keep running without encryption, remove the line that asks for it, if there is one, and set "crypto_cipher: none". To encrypt the packets, set "crypto_cipher: aes256" and "crypto_hash: sha256" on every node. If the file already names another hash than "none", keep that hash. Nodes with and without encryption cannot form a ring, so stop all nodes for that change.',
  },
  COTERIE_E_CONFIG_REMOVED: {
    meaning: 'A comment in corosync.conf records that this machine was removed from its cluster.',
    remedy:
      'Disable the service. To add the machine again instead, run "coterie cluster invite" on a node of the cluster, and then run the printed command on this machine.',
  },
  COTERIE_E_CONFIG_SECTION: {
    meaning:
      "The configuration lacks the section of a plugin, but has an unknown section with nearly the same name or with that plugin's settings. Or a setting of a plugin stands only outside of the plugin's section. In both cases, the plugin would run with its defaults.",
    remedy:
      "Correct the name of the section, or move the setting. If the section belongs to another program, add the plugin's own section, which may be empty.",
  },
  COTERIE_E_CONFIG_SOURCE: {
    meaning: 'A setting comes from a file or an environment variable that is missing, empty or unreadable.',
    remedy:
      "Make the file readable for the user who runs the node, or set the variable for the node's process and restart the node.",
  },
  COTERIE_E_CONFIG_UNSUPPORTED: {
    meaning: 'The configuration uses a feature of corosync that Coterie does not support.',
    remedy:
      'On every node, remove the setting or section that the message names, or use the value that the message suggests.',
  },
  COTERIE_W_CONFIG_ACCOUNT: {
    meaning: 'A program in corosync.conf is configured to run as a user who does not exist on this machine.',
    remedy: 'Create the user. The daemon then starts the program automatically.',
  },
  COTERIE_W_CONFIG_COMMENT: {
    meaning: 'A value contains a "#". The text after it looks like a comment, but it is part of the value.',
    remedy: 'Move the comment to a line of its own.',
  },
  COTERIE_W_CONFIG_DUPLICATE_NODE: {
    meaning: 'Two nodes in the nodelist have the same name, or the same address and port.',
    remedy:
      'Correct the name or address of one of the nodes. If both nodes run on one machine, give them different values for ring0_port.',
  },
  COTERIE_W_CONFIG_ENCODING: {
    meaning:
      'A line contains special characters, and the file is not encoded as UTF-8, if only in a comment. The daemon reads the whole file as Latin-1.',
    remedy: 'Save the file as UTF-8.',
  },
  COTERIE_W_CONFIG_KEY_EXPOSED: {
    meaning:
      "Every user of this machine can read the cluster key. Anyone who knows the key can read and forge the cluster's packets.",
    remedy:
      'Run "chmod o= FILE" on the file that the message names. If you do not trust all users, also replace the key.',
  },
  COTERIE_W_CONFIG_LINK_MOVED: {
    meaning:
      'A reload has changed the address of a node on one link. The node stays connected over its other links.',
    remedy:
      'If all nodes run Coterie, no action is required. Nodes that run corosync refuse this change. On those nodes, remove the old address and reload, then add the new address and reload again.',
  },
  COTERIE_W_CONFIG_LOOPBACK: {
    meaning:
      "A host name in the nodelist resolves to a loopback address, which other machines cannot reach. Debian and Ubuntu write the host's own name into /etc/hosts as 127.0.1.1.",
    remedy:
      "In /etc/hosts, map the name to the host's address on the cluster network, or use that address in the nodelist. Then restart the daemon.",
  },
  COTERIE_W_CONFIG_OWN_ADDRESS: {
    meaning:
      "None of this node's addresses is currently assigned to this host. A daemon would start, but it could not reach other nodes until one of the addresses appears.",
    remedy: 'Bring the interface up and assign the address to it, or correct the nodelist.',
  },
  COTERIE_W_CONFIG_PLAINTEXT: {
    meaning:
      'The nodes send their packets unencrypted, and the configuration does not say that this is intended.',
    remedy:
      'To encrypt the packets, use the knet transport with "crypto_cipher: aes256", "crypto_hash: sha256" and a key. If the network between the nodes is trusted, set "crypto_cipher: none".',
  },
  COTERIE_W_CONFIG_SECRET_EXPOSED: {
    meaning:
      'The configuration file contains a secret setting, and every user of this machine can read the file.',
    remedy:
      'Move the value into a file that only the daemon can read, and replace the setting with "NAME_file: PATH".',
  },
  COTERIE_W_CONFIG_SOURCE: {
    meaning:
      'A setting comes from an environment variable that is not set for this command, so the command could not check the value.',
    remedy:
      "Make sure that the daemon's service sets the variable. To check the value, also set the variable when you run this command.",
  },
  COTERIE_W_CONFIG_SUSPICIOUS: {
    meaning: 'A value is valid and takes effect, but it probably does not do what you intended.',
    remedy: 'Correct the line, unless the message describes what you want.',
  },
  COTERIE_W_CONFIG_UNRESOLVED: {
    meaning: 'The daemon cannot reach a node, because it knows no address for it.',
    remedy:
      'If the node has no ring0_addr, add one. If its host name does not resolve, correct the name, add it to /etc/hosts or to the name server, or use an IP address instead.',
  },
  COTERIE_W_CONFIG_VALUE: {
    meaning:
      'A setting has a value that is not allowed. The daemon starts and interprets the value as corosync does.',
    remedy: 'Use one of the values that the message lists.',
  },
});

type Codes = typeof errors;
declare module '@coterie/contract' {
  interface DeclaredErrors extends Codes {}
}
