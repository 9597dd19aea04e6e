/**
 * A table of released error codes, with the meaning and the remedy of each code. The set of codes in this table is
 * fixed. No code is removed, because programs look codes up here. No code is added either: a package declares its new
 * codes with {@link declareErrors}. Use {@link describeError} to look up a code from either source.
 */
export const errors = {
  COTERIE_E_CLIENT_ABSENT: {
    meaning: 'No daemon listens on the client socket that the message names.',
    remedy: 'Start coteried. If it is already running, set COTERIE_RUN_DIR to its run folder.',
  },
  COTERIE_E_CLIENT_ACCESS: {
    meaning: "This user does not have permission to open the daemon's client socket.",
    remedy: 'Run the program as another user, or change the permissions of the run folder.',
  },
  COTERIE_E_CLIENT_CLOSED: {
    meaning: 'The program used a connection that it had closed itself.',
    remedy: 'Open a new connection.',
  },
  COTERIE_E_CLIENT_LOST: {
    meaning: 'The connection to the daemon broke, because the daemon stopped or disconnected this program.',
    remedy: 'Connect again. If the connection breaks often, look for the reason in the log of the daemon.',
  },
  COTERIE_E_CLIENT_OVERFLOW: {
    meaning:
      'The program does not read its events fast enough, or it sends requests faster than the daemon accepts them.',
    remedy:
      'Read events as they arrive, and respect backpressure: if send returns a promise, await it before you send more.',
  },
  COTERIE_E_CLIENT_PROTOCOL: {
    meaning: 'The program received data that it does not understand.',
    remedy:
      'Use the same version of Coterie for the program and the daemon. Check that the socket belongs to coteried and not to another program.',
  },
  COTERIE_E_CLIENT_REFUSED: {
    meaning:
      'The daemon refused the connection. The message gives the reason as a name that begins with CS_ERR.',
    remedy:
      'For CS_ERR_TRY_AGAIN, wait until the node has joined the ring. For CS_ERR_NOT_EXIST, install the engine. For CS_ERR_ACCESS, add the user who runs the program to a uidgid section of corosync.conf, or list the engine in the readers section of that user.',
  },
  COTERIE_E_CLIENT_REQUEST: {
    meaning: 'A service refused a request. The message gives the reason as a name that begins with CS_ERR.',
    remedy:
      'For CS_ERR_TRY_AGAIN, send the request again later. CS_ERR_ACCESS means that the service protects the data that the request would change, or that the program has read-only access because its user is listed in the readers section of corosync.conf. For any other reason, correct the request.',
  },
  COTERIE_E_CLIENT_TOO_BIG: {
    meaning: 'The request is longer than the daemon accepts.',
    remedy: 'Divide the data among several requests.',
  },
  COTERIE_E_CONFIG_ACCOUNT: {
    meaning: 'The configuration names a user or group that does not exist on this machine.',
    remedy: 'Create the user or group, or correct its name.',
  },
  COTERIE_E_CONFIG_ADDRESS: {
    meaning:
      'The IP version of an address in the configuration differs from the version of the other addresses or from totem.ip_version. The error also occurs if mcastaddr is not a multicast address.',
    remedy: 'Correct the address that the message names, or change totem.ip_version.',
  },
  COTERIE_E_CONFIG_CRYPTO_UNSUPPORTED: {
    meaning:
      'The configuration asks for encryption or authentication, but the selected transport supports neither.',
    remedy:
      'Set "transport: knet" in the totem section on every node. If the network between the nodes is trusted, you can instead turn off the setting that the message names.',
  },
  COTERIE_E_CONFIG_DUPLICATE_NODE: {
    meaning: 'Two nodes in the nodelist have the same nodeid.',
    remedy: 'Give each node a unique nodeid.',
  },
  COTERIE_E_CONFIG_LINKS: {
    meaning:
      'The configuration defines a link that the transport does not support, or a link on which some nodes have no address.',
    remedy:
      'With the knet transport, give every node an address (ringN_addr) on each link. With other transports, keep only ring0_addr and the interface section with linknumber 0.',
  },
  COTERIE_E_CONFIG_LOCAL_NODE: {
    meaning: 'The daemon cannot tell which node of the nodelist it is.',
    remedy:
      "Add this machine's name or one of its addresses to its node section, or start the daemon with --node ID.",
  },
  COTERIE_E_CONFIG_MISSING: {
    meaning: 'The configuration lacks a required setting.',
    remedy: 'Add the setting that the message names.',
  },
  COTERIE_E_CONFIG_NODEID: {
    meaning:
      'A node has no nodeid, and the daemon cannot generate one. The daemon can derive a nodeid only from an IPv4 address, and never does so with the knet transport.',
    remedy: 'Add "nodeid: 1" to the node\'s section, or use another number that no other node uses.',
  },
  COTERIE_E_CONFIG_NODELIST: {
    meaning: 'The configuration has no nodelist, or the nodelist has no nodes.',
    remedy: 'Add a nodelist section that contains one node section for every node of the cluster.',
  },
  COTERIE_E_CONFIG_READ: {
    meaning: 'The daemon cannot read a configuration file.',
    remedy:
      "Check that the file named in the message exists and that the daemon's user may read it. To use another file, start the daemon with -c FILE.",
  },
  COTERIE_E_CONFIG_RELOAD_ADDRESS: {
    meaning:
      'The new configuration changes the addresses of a running node on all its links at the same time. The daemon keeps the old configuration.',
    remedy:
      'If the node has several links, change the address of one link at a time. Otherwise remove the node from the nodelist, reload, add it with its new address, and reload again.',
  },
  COTERIE_E_CONFIG_RELOAD_LOCAL: {
    meaning:
      'The new configuration would turn this daemon into a different node. The daemon keeps the old configuration.',
    remedy: "Restore the node's previous nodeid, or restart the daemon.",
  },
  COTERIE_E_CONFIG_SYNTAX: {
    meaning: 'The daemon does not understand a line of the configuration.',
    remedy:
      'Correct the line. A line must have the form "section {", "key: value" or "}", or be a comment that starts with #.',
  },
  COTERIE_E_CONFIG_TIMER: {
    meaning:
      'A timer or limit of the ring protocol is out of range, or it contradicts another timer or limit.',
    remedy: 'Correct the setting that the message names, or remove it to use the default.',
  },
  COTERIE_E_CONFIG_TRANSPORT: {
    meaning: 'No installed plugin provides the transport that the configuration names.',
    remedy:
      'Install the plugin that provides the transport, or set totem.transport to an installed transport, such as udpu.',
  },
  COTERIE_E_CONFIG_UNKNOWN_KEY: {
    meaning: 'A section of the configuration contains an unknown setting.',
    remedy: 'Correct the name of the setting, or remove the line.',
  },
  COTERIE_E_CONFIG_VALUE: {
    meaning: 'A setting has a value that is not allowed.',
    remedy: 'Use one of the values that the message lists.',
  },
  COTERIE_E_DATABASE_KEY: {
    meaning: 'The name of a database key is not valid.',
    remedy: 'Use 3 to 255 of the characters A-Z a-z 0-9 . _ - / :',
  },
  COTERIE_E_DATABASE_VALUE: {
    meaning: 'A value does not fit the type of its database key.',
    remedy: 'Use a value in the range that the message names.',
  },
  COTERIE_E_DB_CHANGED: {
    meaning:
      'The key does not have the value that `--if` expects, or it exists although `--if-absent` was given. The command changed nothing.',
    remedy: 'Read the key again, and then decide whether to set it.',
  },
  COTERIE_E_DB_MISSING: {
    meaning: 'The database does not contain this key.',
    remedy:
      'List the keys with `coterie db tree`. To list the keys of the statistics, run `coterie db tree --map stats`.',
  },
  COTERIE_E_DB_REFUSED: {
    meaning: 'The database did not change the key. The message gives the reason.',
    remedy:
      'Use a key that programs may write, and a value that is valid for that key. Keys that begin with `cluster.` can be changed only while this node has quorum.',
  },
  COTERIE_E_DEV_NODE: {
    meaning: 'A daemon of the development cluster stopped unexpectedly.',
    remedy: "Read the daemon's log. The message names the log file.",
  },
  COTERIE_E_DEV_PORTS: {
    meaning: 'Other programs use the ports that the development cluster needs.',
    remedy:
      'Choose other ports with --base-port. If you already use --base-port, omit it so that the command finds free ports itself.',
  },
  COTERIE_E_DEV_RUNNING: {
    meaning: 'A development cluster is already running for this project.',
    remedy: 'Use that cluster, or stop it before you start another one.',
  },
  COTERIE_E_DEV_TIMEOUT: {
    meaning:
      'The development cluster did not reach the expected state in time. The message names that state.',
    remedy: 'Read the logs in .coterie/dev. If the machine was busy, try again.',
  },
  COTERIE_E_ENGINE_FAILED: {
    meaning:
      'An engine failed while it was handling an event that all nodes must handle in the same way. This engine is configured to stop the daemon after such a failure.',
    remedy:
      "Find the engine's own error in the log, just before this error, and report it to the author of the engine.",
  },
  COTERIE_E_GENERATE_EXISTS: {
    meaning: 'A file that the generator would write already exists. The generator wrote nothing.',
    remedy: 'Choose another folder with --directory, or move the existing files away.',
  },
  COTERIE_E_GENERATE_NAME: {
    meaning: 'This name or service number is not valid for a plugin.',
    remedy: 'Choose a name like my-engine or @acme/my-engine, and a number from 1024 to 65535.',
  },
  COTERIE_E_GROUP_JOINED: {
    meaning:
      "Code on this node tried to join one of the ring's process groups, which are named channels for messages. The node has already joined that group, and can join each group only once.",
    remedy: 'Use a different group name in each place where the code joins a group.',
  },
  COTERIE_E_IB_ADDON: {
    meaning: 'The native part of @coterie/transport-ib does not load on this machine.',
    remedy:
      'Install libibverbs-dev and librdmacm-dev, and then build the native part with the command in the message. The section "Other machines" of docs/operating/installing.md lists the other requirements.',
  },
  COTERIE_E_IB_ADDRESS: {
    meaning: 'The ring0_addr of this node is not an address of this machine.',
    remedy:
      'Correct ring0_addr in the nodelist, or assign the address to the network interface of the RDMA device.',
  },
  COTERIE_E_IB_DEVICE: {
    meaning: "This node's ring0_addr does not belong to any RDMA device of this machine.",
    remedy:
      'Set ring0_addr to the address of an IPoIB interface, or of an Ethernet interface with a RoCE device. "rdma link" lists them. See docs/reference/infiniband.md.',
  },
  COTERIE_E_IB_GROUP: {
    meaning: 'The node could not join the multicast group of the ring. The message gives the reason.',
    remedy:
      'On InfiniBand, check that a subnet manager runs. On RoCE, check that the interface is up and that the network allows multicast.',
  },
  COTERIE_E_IB_LIBRARY: {
    meaning: 'A library of rdma-core is missing or does not load.',
    remedy: 'Install the libraries. On Debian: apt-get install librdmacm1 libibverbs1 ibverbs-providers.',
  },
  COTERIE_E_IB_LINK: {
    meaning: 'The port of the RDMA device is not active.',
    remedy:
      'Check the cable, the switch and the subnet manager, and bring the interface up with "ip link set NAME up".',
  },
  COTERIE_E_IB_MCASTADDR: {
    meaning: 'The nodes have no usable multicast group.',
    remedy:
      'Set totem.interface.mcastaddr to a multicast address of the same IP version as ring0_addr, or set totem.cluster_name.',
  },
  COTERIE_E_IB_MEMLOCK: {
    meaning: 'The daemon is not allowed to lock as much memory as the RDMA device needs.',
    remedy:
      'Raise the limit with LimitMEMLOCK=infinity in the systemd unit, or with "ulimit -l unlimited". See docs/reference/infiniband.md.',
  },
  COTERIE_E_IB_MTU: {
    meaning: 'totem.netmtu exceeds the largest datagram that the port of the RDMA device can carry.',
    remedy:
      'On every node, set totem.netmtu to the value in the message or to auto. You can also raise the MTU of the network.',
  },
  COTERIE_E_IB_OPEN: {
    meaning: 'The daemon could not open the RDMA device. The message gives the reason.',
    remedy:
      'Load the kernel modules with "modprobe rdma_ucm" and "modprobe ib_uverbs", and check the permissions of /dev/infiniband.',
  },
  COTERIE_E_IB_PORT: {
    meaning: 'Another program uses the port on which this node accepts connections from the other nodes.',
    remedy:
      'Find the other program with "rdma resource show cm_id" and stop it, or set a different totem.interface.mcastport on every node.',
  },
  COTERIE_E_IB_RESOLVE: {
    meaning:
      "This node's ring0_addr is a host name that does not resolve to an address of the IP version set in totem.ip_version.",
    remedy: 'Set ring0_addr to an IP address, add the name to /etc/hosts, or change totem.ip_version.',
  },
  COTERIE_E_INJECT_CONSTRUCTOR: {
    meaning:
      'The constructor of a class in a plugin threw an error, or a plugin provides an Authenticator that is not a function.',
    remedy: 'Read the error in the message, and report it to the author of the plugin.',
  },
  COTERIE_E_INJECT_CYCLE: {
    meaning:
      'The constructors of several plugin classes depend on each other in a cycle, so the daemon cannot construct any of these classes.',
    remedy: 'Break the cycle by removing one of these dependencies from a constructor.',
  },
  COTERIE_E_INJECT_INHERITED: {
    meaning:
      'A class of a plugin has no constructor of its own, and the constructor that it inherits needs parameters with @inject.',
    remedy:
      'Add a constructor to the class. It must declare the same parameters with @inject and pass them to super.',
  },
  COTERIE_E_INJECT_PARAMETER: {
    meaning:
      'A constructor in a plugin has a parameter without @inject, so the daemon does not know what to pass.',
    remedy: 'Write @inject(Token) in front of the parameter.',
  },
  COTERIE_E_INJECT_TOKEN: {
    meaning: 'A constructor in a plugin injects a token that no installed plugin provides.',
    remedy: 'Install or write a plugin that provides the token, or make the parameter optional.',
  },
  COTERIE_E_IPC_IN_USE: {
    meaning: 'Another daemon uses the client socket in this run folder.',
    remedy: 'Stop the other daemon, or start this one with --run-dir and another folder.',
  },
  COTERIE_E_IPC_SOCKET: {
    meaning: 'The daemon could not open its client socket, or the socket was deleted.',
    remedy: "Check that the run folder named in the message exists and belongs to the daemon's user.",
  },
  COTERIE_E_LOG_FILE: {
    meaning: 'The daemon could not open its log file.',
    remedy: "Correct logging.logfile in corosync.conf, or change the permissions of the log file's folder.",
  },
  COTERIE_E_MANIFEST: {
    meaning: 'A plugin\'s manifest, which is the "coterie" key in its package.json, contains an error.',
    remedy:
      'Correct the error that the message describes. If the plugin is not yours, install another version or remove the plugin from the dependencies.',
  },
  COTERIE_E_MANIFEST_VERSION: {
    meaning: 'The manifest of a plugin has a format that this daemon does not know.',
    remedy: 'Install a version of the plugin that supports this daemon, or update the daemon.',
  },
  COTERIE_E_MESSAGE_SIZE: {
    meaning: 'A message exceeds the maximum size that the ring can carry, which is 1 MiB plus headers.',
    remedy: 'Divide the data among several messages.',
  },
  COTERIE_E_PLUGIN_CYCLE: {
    meaning: 'Plugins require each other, so none of them can start first.',
    remedy: 'Remove one of the plugins, or remove one of the requirements from their manifests.',
  },
  COTERIE_E_PLUGIN_DUPLICATE: {
    meaning: 'Two plugins use the same name or service number, or provide the same transport or capability.',
    remedy: 'Remove one of the two plugins from the dependencies.',
  },
  COTERIE_E_PLUGIN_ENTRY: {
    meaning:
      'The file that the manifest of a plugin names as its entry does not exist, or lies outside of the package.',
    remedy: 'Build or reinstall the plugin. If it is yours, check coterie.entry in its package.json.',
  },
  COTERIE_E_PLUGIN_EXPORT: {
    meaning: 'The entry module of a plugin does not export a plugin that this daemon understands.',
    remedy: 'Call the SDK\'s definePlugin, and export the result as a constant named "plugin".',
  },
  COTERIE_E_PLUGIN_IMPORT: {
    meaning: 'The daemon could not import a plugin. The message contains the original error.',
    remedy: 'Reinstall the plugin. If the error persists, report it to the author of the plugin.',
  },
  COTERIE_E_PLUGIN_MISMATCH: {
    meaning: "The manifest of a plugin does not match the plugin's code.",
    remedy:
      'Make the manifest in package.json agree with the code. The manifest\'s "services" must list the engines that are passed to definePlugin.',
  },
  COTERIE_E_PLUGIN_NAME: {
    meaning: 'A plugin has the same name as a section of corosync.conf that belongs to the daemon.',
    remedy: 'Change coterie.name in the package.json of the plugin.',
  },
  COTERIE_E_PLUGIN_NETMTU: {
    meaning:
      'With "netmtu: auto", the transport chooses the datagram size. The size that it chose is too small.',
    remedy:
      'Set totem.netmtu to a number on every node, and report the error to the author of the transport.',
  },
  COTERIE_E_PLUGIN_NOT_INSTALLED: {
    meaning: 'The project of the daemon depends on a package that is not installed.',
    remedy: 'Run "npm install" in the project.',
  },
  COTERIE_E_PLUGIN_REQUIRES: {
    meaning: 'A plugin requires a capability that no installed plugin provides.',
    remedy: 'Install a plugin that provides it, or remove the plugin that requires it.',
  },
  COTERIE_E_PLUGIN_RESERVED: {
    meaning: 'A plugin uses a service number from 64 to 1023. These are reserved for the engines of Coterie.',
    remedy: 'Choose a number of 1024 or above, and use it both in the manifest and in @ServiceEngine.',
  },
  COTERIE_E_PLUGIN_SCHEMA: {
    meaning: 'The configuration schema of a plugin is missing or has an error.',
    remedy: 'Correct the schema file that the message names, or reinstall the plugin.',
  },
  COTERIE_E_PLUGIN_SDK_RANGE: {
    meaning: 'The manifest of a plugin claims that it works with all future versions of the SDK.',
    remedy: 'Set coterie.sdk to a range with an upper bound, such as "^1.2.0".',
  },
  COTERIE_E_PLUGIN_SDK_VERSION: {
    meaning: 'A plugin does not support the SDK version that this daemon provides.',
    remedy:
      'Install a version of the plugin that supports this SDK version, or install another version of the daemon.',
  },
  COTERIE_E_PLUGIN_TIMEOUT: {
    meaning: 'A plugin took too long to import, start or stop.',
    remedy:
      'Report the error to the author of the plugin. A plugin must not wait for other programs or nodes while it is being imported or started.',
  },
  COTERIE_E_PROJECT: {
    meaning: 'The daemon found no package.json for its project, or could not read it.',
    remedy: 'Correct the file, or name the folder of the project with --project.',
  },
  COTERIE_E_QUORUM_CONFLICT: {
    meaning: 'Two settings in the quorum section cannot be used together.',
    remedy: 'Remove one of the two settings that the message names.',
  },
  COTERIE_E_QUORUM_DEVICE_VOTES: {
    meaning: 'The quorum device has too many votes, or the configuration does not say how many it has.',
    remedy:
      'Set quorum.device.votes. If you have set quorum.expected_votes, at least 2 of the expected votes must belong to the nodes.',
  },
  COTERIE_E_QUORUM_EXPECTED_VOTES: {
    meaning:
      'The configuration does not say how many votes the cluster has, or the total number of votes is too large.',
    remedy:
      "Add a nodelist, or set quorum.expected_votes. Only the ratio between the nodes' votes matters, so give each node a small number of votes.",
  },
  COTERIE_E_QUORUM_PROVIDER: {
    meaning:
      'The configuration names no quorum provider, although the nodelist has several nodes and an engine needs one. Or no installed engine implements the provider that the configuration names, or two engines implement it.',
    remedy:
      'Set quorum.provider to corosync_votequorum, to corosync_ykd or to the provider of an installed plugin. If two plugins implement the same provider, remove one of them.',
  },
  COTERIE_E_RING_ID: {
    meaning:
      'Each node stores the number of its latest ring in the file ringid_NODEID in its state folder. The stored number is so high that it cannot be increased. Either the file is damaged, or somebody has sent forged packets.',
    remedy:
      'Stop all nodes, and delete the file that the message names. If packets were forged, delete the corresponding file on every node. Then start the nodes again. Never delete such a file while other nodes are running, because the cluster could then use a ring number twice.',
  },
  COTERIE_E_SAM_CONFLICT: {
    meaning:
      'Two settings of supervised programs cannot be used together, or two programs have the same name.',
    remedy:
      'In the sam section of corosync.conf, change one of the two settings or names that the message mentions.',
  },
  COTERIE_E_SAM_INTERVAL: {
    meaning: 'A program wants to report its health, but no interval is set for the reports.',
    remedy:
      'Pass an interval when you call the function "register" or "supervise". With "coterie sam run", add --health pipe.',
  },
  COTERIE_E_SAM_LOST: {
    meaning: 'The process that supervised this program has ended. The program ends too.',
    remedy: 'Start the supervisor again. The supervisor then starts the program.',
  },
  COTERIE_E_SAM_REFUSED: {
    meaning: 'The supervisor refused a request of the program that it supervises.',
    remedy:
      'Correct the request. The message says whether it named a signal that does not exist or contained more than 1 MiB of data.',
  },
  COTERIE_E_SDK_DUPLICATE: {
    meaning: "A plugin uses its own copy of the SDK, and that copy is incompatible with the daemon's SDK.",
    remedy: 'Reinstall the plugin with "npm install --install-links", so that it uses the daemon\'s SDK.',
  },
  COTERIE_E_SEND_TIMEOUT: {
    meaning: 'The cluster did not deliver a message to its process group in time.',
    remedy:
      'Check with "coterie status" that the node has joined a ring. If it has, allow more time with --timeout.',
  },
  COTERIE_E_STATE_READ: {
    meaning: 'The daemon cannot read a file in its state folder, or the file is damaged.',
    remedy: 'Check the owner and the permissions of the folder that the message names, and check the disk.',
  },
  COTERIE_E_STATE_WRITE: {
    meaning:
      'The daemon cannot write to its state folder. A node must not form a ring before it has stored the number of that ring.',
    remedy: 'Free space on the disk, or correct the permissions of the folder that the message names.',
  },
  COTERIE_E_TRACE_FILE: {
    meaning: 'The program cannot open the trace file.',
    remedy:
      'Check its path and permissions. To record a trace, name a file in a folder that exists and that the daemon may write to.',
  },
  COTERIE_E_TRACE_FORMAT: {
    meaning:
      'A trace file is empty, or contains a line that is not part of a trace. The message gives the line number.',
    remedy: 'Use files that "coteried --trace" has written, and do not change them.',
  },
  COTERIE_E_UDP_ADDRESS: {
    meaning: 'A ringN_addr of this node is not an address of this machine, or the network interface is down.',
    remedy: 'Correct the address in the nodelist, or bring the interface up.',
  },
  COTERIE_E_UDP_BIND: {
    meaning: 'The daemon could not open a UDP socket. The message gives the reason.',
    remedy:
      'Fix the cause that the message names. To use a port below 1024, the daemon needs the capability CAP_NET_BIND_SERVICE.',
  },
  COTERIE_E_UDP_MCASTADDR: {
    meaning:
      'The udp transport has no usable multicast or broadcast address, which it needs to send one packet to all nodes.',
    remedy:
      'Set totem.interface.mcastaddr to a multicast address of the same IP version as ring0_addr, or set totem.cluster_name. "broadcast: yes" works only with IPv4.',
  },
  COTERIE_E_UDP_PORT: {
    meaning: 'Another program uses a UDP port that the ring needs.',
    remedy:
      'Find the other program with "ss -ulpn" and stop it, or set a different totem.interface.mcastport on every node.',
  },
  COTERIE_E_UDP_RESOLVE: {
    meaning:
      "This node's ring0_addr is a host name that does not resolve to an address of the IP version set in totem.ip_version.",
    remedy: 'Set ring0_addr to an IP address, add the name to /etc/hosts, or change totem.ip_version.',
  },
  COTERIE_E_UDP_SOCKETS: {
    meaning: 'The environment variable COTERIE_UDP_SOCKETS asks for a kind of socket that is not available.',
    remedy:
      'Remove the variable, or set it to "dgram". To use "native", build the native part with the command in the message.',
  },
  COTERIE_E_USAGE: {
    meaning: 'The command line has an error.',
    remedy: 'Run the command with --help to see how to use it.',
  },
  COTERIE_W_CONFIG_IGNORED: {
    meaning: 'A setting or section has no effect. The message gives the reason.',
    remedy: 'Remove it, unless other nodes use the same file and need it.',
  },
  COTERIE_W_CONFIG_RESTART: {
    meaning: 'The new configuration contains a change that takes effect only when the daemon restarts.',
    remedy: 'Restart the daemon, or undo the change.',
  },
  COTERIE_W_CONFIG_TWICE: {
    meaning: 'The configuration contains the same setting twice. The daemon uses the last value.',
    remedy: 'Remove the line that is wrong.',
  },
  COTERIE_W_CONFIG_UNOWNED: {
    meaning: 'Neither the daemon nor an installed plugin reads this section or setting.',
    remedy: 'Correct its name, install the plugin that it belongs to, or remove it.',
  },
  COTERIE_W_ENGINE_HELD: {
    meaning:
      "An engine is suspended on this node, so it receives no messages and serves no programs. Either the other nodes use a different version of the engine's messages, or the engine failed.",
    remedy:
      'If the message names versions, install a version of the engine that is compatible with the version on the other nodes. If the engine failed, look for its error in the log. Then restart the daemon, unless the log says that the engine is being restarted.',
  },
  COTERIE_W_NATIVE_PART: {
    meaning:
      'The native part of a package does not load on this machine. The daemon works without it. The message names the package and says which features are slower or missing.',
    remedy:
      'Native parts are prebuilt for Linux with glibc on x64 and arm64. On other platforms, build the native part with the command in the message. The section "Other machines" of docs/operating/installing.md lists the requirements.',
  },
  COTERIE_W_QB_NAME_TAKEN: {
    meaning:
      "Another daemon on this machine, coteried or corosync, already serves programs that use corosync's C libraries. This daemon does not serve them.",
    remedy:
      "Stop the other daemon and restart this daemon, or run each daemon in its own network namespace. Programs that use Coterie's client socket are not affected.",
  },
  COTERIE_W_QB_UNAVAILABLE: {
    meaning:
      "Programs that use corosync's C libraries cannot connect to this daemon. In most cases, libqb is missing.",
    remedy: 'If there are such programs, install libqb 2 (Debian: libqb100) and restart the daemon.',
  },
  COTERIE_W_SDK_DUPLICATE: {
    meaning: 'A plugin uses its own copy of the SDK. The plugin works, but the copy takes additional memory.',
    remedy: 'No action is required. To remove the copy, run "npm dedupe" or "npm install --install-links".',
  },
} as const satisfies Record<string, { meaning: string; remedy: string }>;

/**
 * The error codes that other packages declare. A package that calls {@link declareErrors} also extends this interface:
 * `declare module '@coterie/sdk' { interface DeclaredErrors extends Codes {} }`, where `Codes` is the type of the
 * package's table.
 */
// oxlint-disable-next-line typescript/no-empty-object-type -- packages extend it
export interface DeclaredErrors {}

/** Any error code in {@link errors} or {@link DeclaredErrors}. */
export type ErrorCode = keyof typeof errors | keyof DeclaredErrors;
