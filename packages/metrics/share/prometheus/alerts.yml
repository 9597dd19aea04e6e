# Alerts for Prometheus about clusters of Coterie. The label `job` is to name the cluster: see docs/reference/monitoring.md.
groups:
  - name: coterie
    rules:
      # Dead daemons export nothing, so only `up` tells. A job is a cluster if it has had Coterie's metrics in the last week.
      - alert: ClusterDown
        expr: |
          max by (job) (up) == 0
            and on (job) last_over_time(coterie_ring_members[7d])
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'No daemon of cluster {{ $labels.job }} responds.'
          description: 'All daemons are dead or hang, or Prometheus cannot reach them. Run "coterie status" on a node.'

      - alert: NotQuorate
        expr: coterie_quorate == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} of cluster {{ $labels.job }} has no quorum: services must not run there.'
          description: 'Run "coterie quorum explain" on the node.'

      - alert: RingStalled
        expr: coterie_ring_stalled_seconds > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: 'The ring of {{ $labels.instance }} in cluster {{ $labels.job }} makes no progress.'
          description: 'coterie_ring_waiting_for and "coterie status" name the node that it waits for.'

      - alert: NodeSick
        expr: max by (job, node_id, state) (coterie_node_sick) == 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.job }} keeps stalling the ring, and is {{ $labels.state }}.'
          description: '"coterie status" shows the evidence. Check that node for packet loss and pauses.'

      - alert: NodeMissing
        expr: max by (job) (count by (job, instance) (coterie_member == 0))
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.job }} lacks {{ $value }} of its nodes.'
          description: 'Check whether the daemon runs there. "coterie status" names the nodes.'

      - alert: QuorumDeviceDown
        expr: coterie_quorum_device_votes == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'The quorum device of cluster {{ $labels.job }} casts no vote on {{ $labels.instance }}.'
          description: 'The next failure may cost quorum. Check corosync-qdevice there, and corosync-qnetd.'

      # After a restart, Prometheus still returns the series of earlier rings for five minutes, so only the newest counts.
      - alert: SplitBrain
        expr: |
          count by (job) (count by (job, representative, sequence) (
            topk by (job, instance) (1, timestamp(coterie_ring_info))
          )) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The running nodes of cluster {{ $labels.job }} have formed {{ $value }} rings.'
          description: 'They do not reach each other: check the network and the firewalls between them.'

      - alert: MembershipFlapping
        expr: sum by (job, instance) (increase(coterie_membership_changes_total[5m])) > 4
        labels:
          severity: critical
        annotations:
          summary: 'The members of cluster {{ $labels.job }} form one ring after another.'
          description: 'coterie_membership_changes_total shows the reasons. Often one link loses packets, or one node is paused.'

      - alert: TokenNearlyLost
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (rate(coterie_token_rotation_seconds_bucket[5m])))
            > on (job, instance) coterie_token_timeout_seconds / 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The token of cluster {{ $labels.job }} often takes more than half of its timeout.'
          description: 'Look for what keeps a machine or the network busy, or raise totem.token.'

      - alert: Retransmissions
        expr: |
          sum by (job) (rate(coterie_retransmissions_total[10m]))
            > 0.01 * sum by (job) (rate(coterie_packets_total{direction="tx", kind="mcast"}[10m]))
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The network of cluster {{ $labels.job }} loses more than 1 % of the messages.'
          description: 'Check interfaces, cables and switches, and whether one node is overloaded.'

      - alert: LinkDown
        expr: |
          coterie_link_up == 0
            and on (job, instance, peer) label_replace(coterie_member == 1, "peer", "$1", "node_id", "(.+)")
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Link {{ $labels.link }} from {{ $labels.instance }} to node {{ $labels.peer }} is down.'
          description: 'The other links still work. Check the interface, the cable and the firewall at the other end.'

      - alert: LinkLosesPackets
        expr: coterie_link_loss_ratio > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Link {{ $labels.link }} from {{ $labels.instance }} to node {{ $labels.peer }} loses packets.'
          description: 'Check the interfaces, cables and switch ports at both ends.'

      - alert: BrokenConnection
        expr: max by (job, from, to) (coterie_broken_connection) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.to }} does not hear node {{ $labels.from }}.'
          description: 'Check the firewalls, the switches and the cables between these two nodes, in both directions.'

      - alert: EngineHeld
        expr: coterie_engine_held == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Programs cannot use the engine {{ $labels.engine }} on {{ $labels.instance }}.'
          description: '"coterie status" on the node says why.'

      - alert: EngineProblem
        expr: coterie_engine_problem == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The engine {{ $labels.engine }} on {{ $labels.instance }} needs an operator: {{ $labels.kind }}.'
          description: 'This node may hold no replica of the data of the engine. "coterie status" on the node says what to do.'

      - alert: NotReady
        expr: coterie_ready == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'A replicated engine does not serve on {{ $labels.instance }}.'
          description: '"coterie status" on the node says what it waits for.'

      - alert: EngineFailing
        expr: increase(coterie_engine_failures_total[5m]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The engine {{ $labels.engine }} on {{ $labels.instance }} throws errors.'
          description: 'The log of the daemon contains the errors.'

      - alert: ActionsFailing
        expr: max by (job, engine) (coterie_failing_actions) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Timers, cron jobs or actions of the engine {{ $labels.engine }} keep failing.'
          description: '"coterie inspect {{ $labels.engine }} --failing" shows their errors.'

      - alert: EngineNearlyFull
        expr: max by (job, source) (coterie_problem{kind="full"}) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The engine {{ $labels.source }} is over 80 % full.'
          description: 'At its limit, the engine refuses new data. "coterie status" names the limit and says what to do.'

      - alert: WebBudgetFull
        expr: max by (job, kind) (coterie_problem{source="web", kind=~"limit_(sessions|hits)_.+"}) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'A budget of the web adapters of cluster {{ $labels.job }} is over 80 % full: {{ $labels.kind }}.'
          description: 'When the session budget is full, logins fail. "coterie status" says what to do.'

      - alert: WorkStranded
        expr: max by (job, source) (coterie_problem{kind="stranded"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The engine {{ $labels.source }} has timers or actions for which no node has code.'
          description: '"coterie status" names them.'

      - alert: ListenerDown
        expr: coterie_problem{kind="listener"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The {{ $labels.source }} listener of {{ $labels.instance }} is down.'
          description: '"coterie status" on any node says why.'

      - alert: SingletonDown
        expr: max by (job) (coterie_problem{source="sam", kind="singleton_down"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A singleton of cluster {{ $labels.job }} runs on no node.'
          description: '"coterie status" names it.'

      - alert: SingletonConflict
        expr: coterie_problem{source="sam", kind="singleton_conflict"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} runs a singleton without its lock.'
          description: 'Its section lacks "singleton: yes" there. "coterie status" names it.'

      - alert: SingletonWithoutStandby
        expr: max by (job) (coterie_problem{source="sam", kind="no_standby"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'A singleton of cluster {{ $labels.job }} has no standby.'
          description: '"coterie status" names it.'

      - alert: ProgramFailing
        expr: |
          max without (state) (coterie_program_state{state="failed"}) == 1
            or increase(coterie_program_restarts_total[15m]) > 3
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The program {{ $labels.program }} keeps failing on {{ $labels.instance }}.'
          description: '"coterie status" on the node shows the cause.'

      - alert: ClockWrong
        expr: max by (job, clock) (abs(coterie_clock_error_seconds))
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'The clock "{{ $labels.clock }}" of cluster {{ $labels.job }} is wrong by {{ $value }} s.'
          description: '"coterie status" says what to do.'

      - alert: ArchiveLagging
        expr: coterie_problem{source="store", kind="archive_lag"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot write its archive.'
          description: 'Writes continue, but this node could not take them back. "coterie status" says why.'

      - alert: ArchiveShort
        expr: time() - coterie_archive_since_seconds < 3600 and on (job, instance) coterie_archive_limited == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The archive of the engine {{ $labels.engine }} on {{ $labels.instance }} reaches back less than an hour.'
          description: 'It lacks space. Set store.archive to a folder on a larger volume.'

      # This rule raises every problem that no rule above raises, including the problems of your own plugins.
      - alert: StatusProblem
        expr: |
          coterie_problem{kind!~"full|stranded|listener"} == 1
            unless coterie_problem{source="sam", kind=~"singleton_down|singleton_conflict|no_standby"}
            unless coterie_problem{source="web", kind=~"limit_(sessions|hits)_.+"}
            unless coterie_problem{source="store", kind="archive_lag"}
            unless (
              coterie_problem{kind="failing"}
                and on (job, source) label_replace(coterie_failing_actions > 0, "source", "$1", "engine", "(.+)")
            )
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} of cluster {{ $labels.job }} reports a problem: {{ $labels.source }} {{ $labels.kind }}.'
          description: '"coterie status" on the node describes the problem, and says what to do.'

      - alert: ClientsBehind
        expr: increase(coterie_clients_disconnected_total{reason="behind"}[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has disconnected a program that did not read its events.'
          description: 'The log of the daemon names the program.'

      - alert: ConfigurationDiffers
        expr: max by (job) (coterie_config_version) != min by (job) (coterie_config_version)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The nodes of cluster {{ $labels.job }} have different versions of corosync.conf.'
          description: 'Copy the newest file to all nodes, then run "coterie reload" on one of them.'

      # Versions differ during each rollout. For Coterie's own plugins, StatusProblem reports the different releases.
      - alert: PluginVersionsDiffer
        expr: |
          count by (job, plugin) (
            group by (job, plugin, version) (coterie_running_plugin{package!~"@coterie/.+", version!=""})
          ) > 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'The nodes of cluster {{ $labels.job }} run different versions of the plugin {{ $labels.plugin }}.'
          description: '"coterie status" lists the versions by node. Finish the rollout.'
