# For `promtool test rules`: when each alert of share/prometheus/alerts.yml fires, and when it does not.
rule_files:
  - RULES
evaluation_interval: 1m
tests:
  - name: a cluster without problems
    interval: 1m
    input_series:
      - series: 'coterie_quorate{job="shop", instance="a"}'
        values: 1x30
      - series: 'coterie_link_loss_ratio{job="shop", instance="a", link="0", peer="2"}'
        values: 0x23 0.1 0x5
      - series: 'coterie_program_state{job="shop", instance="a", program="web", state="standby"}'
        values: 1x30
      - series: 'coterie_program_restarts_total{job="shop", instance="a", program="web"}'
        values: 0x20 1x9
      - series: 'coterie_problem{job="shop", instance="a", source="node", kind="slow_ring"}'
        values: _x22 1 1 stale
      # A young archive reaches back only a little, but has enough space.
      - series: 'coterie_archive_since_seconds{job="shop", instance="a", engine="shop"}'
        values: 0x30
      - series: 'coterie_archive_limited{job="shop", instance="a"}'
        values: 0x30
      - series: 'coterie_ring_stalled_seconds{job="shop", instance="a"}'
        values: 0x10 4 0x19
      - series: 'coterie_quorum_device_votes{job="shop", instance="a"}'
        values: 1x23 0 1x5
      - series: 'coterie_nodelist_nodes{job="shop", instance="a"}'
        values: 2x30
      - series: 'coterie_ring_members{job="shop", instance="a"}'
        values: 2x30
      - series: 'coterie_ring_info{job="shop", instance="a", representative="1", sequence="8"}'
        values: 1x30
      - series: 'coterie_ring_info{job="shop", instance="b", representative="1", sequence="8"}'
        values: 1x30
      # A series without a stale marker, as a restart of Prometheus leaves it.
      - series: 'coterie_ring_info{job="shop", instance="b", representative="1", sequence="4"}'
        values: _x21 1
      - series: 'coterie_membership_changes_total{job="shop", instance="a", reason="join"}'
        values: 0 1x29
      - series: 'coterie_token_rotation_seconds_bucket{job="shop", instance="a", le="0.001"}'
        values: 0+1000x30
      - series: 'coterie_token_rotation_seconds_bucket{job="shop", instance="a", le="+Inf"}'
        values: 0+1000x30
      - series: 'coterie_token_timeout_seconds{job="shop", instance="a"}'
        values: 3x30
      - series: 'coterie_retransmissions_total{job="shop", instance="a"}'
        values: 0+1x30
      - series: 'coterie_packets_total{job="shop", instance="a", direction="tx", kind="mcast"}'
        values: 0+1000x30
      - series: 'coterie_link_up{job="shop", instance="a", link="0", peer="2"}'
        values: 1x30
      - series: 'coterie_member{job="shop", instance="a", node_id="2", node="b"}'
        values: 1x30
      - series: 'coterie_link_up{job="shop", instance="a", link="0", peer="3"}'
        values: 0x30
      - series: 'coterie_ready{job="shop", instance="a"}'
        values: 1x30
      - series: 'coterie_engine_held{job="shop", instance="a", engine="cpg"}'
        values: 0x30
      - series: 'coterie_engine_failures_total{job="shop", instance="a", engine="cpg"}'
        values: 3x30
      - series: 'coterie_failing_actions{job="shop", instance="a", engine="shop"}'
        values: 0x30
      - series: 'coterie_clients_disconnected_total{job="shop", instance="a", reason="left"}'
        values: 0+9x30
      - series: 'coterie_clients_disconnected_total{job="shop", instance="a", reason="behind"}'
        values: 2x30
      - series: 'coterie_config_version{job="shop", instance="a"}'
        values: 4x30
      - series: 'coterie_config_version{job="shop", instance="b"}'
        values: 4x30
    promql_expr_test:
      - expr: count(ALERTS)
        eval_time: 25m
        exp_samples: []

  - name: all daemons of one cluster are dead, one of another, and a job that is no cluster is down
    interval: 1m
    input_series:
      - series: 'up{job="shop", instance="a"}'
        values: 1x5 0x120
      - series: 'up{job="shop", instance="b"}'
        values: 1x5 0x120
      - series: 'coterie_ring_members{job="shop", instance="a"}'
        values: 2x5 stale
      - series: 'coterie_ring_members{job="shop", instance="b"}'
        values: 2x5 stale
      - series: 'up{job="mail", instance="c"}'
        values: 1x5 0x120
      - series: 'up{job="mail", instance="d"}'
        values: 1x125
      - series: 'coterie_ring_members{job="mail", instance="d"}'
        values: 2x125
      - series: 'up{job="printer", instance="e"}'
        values: 0x125
    promql_expr_test:
      - expr: count(ALERTS)
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: &down
          - { labels: '{alertname="ClusterDown", job="shop"}', value: 1 }
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples: *down

  - name: a cluster with every problem
    interval: 1m
    input_series:
      - series: 'coterie_quorate{job="shop", instance="a"}'
        values: 0x30
      - series: 'coterie_nodelist_nodes{job="shop", instance="a"}'
        values: 3x30
      - series: 'coterie_ring_members{job="shop", instance="a"}'
        values: 2x30
      - series: 'coterie_ring_info{job="shop", instance="a", representative="1", sequence="8"}'
        values: 1x30
      - series: 'coterie_ring_info{job="shop", instance="b", representative="2", sequence="12"}'
        values: 1x30
      - series: 'coterie_membership_changes_total{job="shop", instance="a", reason="the token was lost"}'
        values: 0+2x30
      - series: 'coterie_token_rotation_seconds_bucket{job="shop", instance="a", le="1"}'
        values: 0+10x30
      - series: 'coterie_token_rotation_seconds_bucket{job="shop", instance="a", le="2"}'
        values: 0+20x30
      - series: 'coterie_token_rotation_seconds_bucket{job="shop", instance="a", le="+Inf"}'
        values: 0+20x30
      - series: 'coterie_token_timeout_seconds{job="shop", instance="a"}'
        values: 3x30
      - series: 'coterie_retransmissions_total{job="shop", instance="a"}'
        values: 0+20x30
      - series: 'coterie_packets_total{job="shop", instance="a", direction="tx", kind="mcast"}'
        values: 0+1000x30
      - series: 'coterie_link_up{job="shop", instance="a", link="1", peer="2"}'
        values: 0x30
      - series: 'coterie_member{job="shop", instance="a", node_id="2", node="b"}'
        values: 1x30
      - series: 'coterie_link_up{job="shop", instance="a", link="1", peer="3"}'
        values: 0x30
      - series: 'coterie_member{job="shop", instance="a", node_id="3", node="c"}'
        values: 0x30
      - series: 'coterie_problem{job="shop", instance="a", source="store", kind="archive_lag"}'
        values: 1x30
      - series: 'coterie_archive_since_seconds{job="shop", instance="a", engine="shop"}'
        values: 0x30
      - series: 'coterie_archive_limited{job="shop", instance="a"}'
        values: 1x30
      - series: 'coterie_clock_error_seconds{job="shop", instance="a", engine="shop", clock="2"}'
        values: -9x30
      - series: 'coterie_engine_held{job="shop", instance="a", engine="cpg"}'
        values: 1x30
      - series: 'coterie_engine_problem{job="shop", instance="a", engine="locks", kind="failed"}'
        values: 1x30
      - series: 'coterie_ready{job="shop", instance="a"}'
        values: 0x30
      - series: 'coterie_failing_actions{job="shop", instance="a", engine="shop"}'
        values: 2x30
      - series: 'coterie_engine_failures_total{job="shop", instance="a", engine="cpg"}'
        values: 0+1x30
      - series: 'coterie_clients_disconnected_total{job="shop", instance="a", reason="behind"}'
        values: 0+1x30
      - series: 'coterie_config_version{job="shop", instance="a"}'
        values: 4x30
      - series: 'coterie_config_version{job="shop", instance="b"}'
        values: 5x30
      - series: 'coterie_broken_connection{job="shop", instance="a", from="1", to="2"}'
        values: 1x30
      - series: 'coterie_broken_connection{job="shop", instance="b", from="1", to="2"}'
        values: 1x30
      - series: 'coterie_ring_stalled_seconds{job="shop", instance="a"}'
        values: 4+60x30
      - series: 'coterie_problem{job="shop", instance="a", source="shop", kind="full"}'
        values: 1x30
      - series: 'coterie_problem{job="shop", instance="a", source="web", kind="limit_sessions_nearly_full"}'
        values: 1x30
      - series: 'coterie_problem{job="shop", instance="a", source="web", kind="limit_too_large"}'
        values: 1x30
      - series: 'coterie_problem{job="shop", instance="a", source="shop", kind="stranded"}'
        values: 1x30
      - series: 'coterie_problem{job="shop", instance="a", source="http", kind="listener"}'
        values: 1x30
      - series: 'coterie_quorum_device_votes{job="shop", instance="a"}'
        values: 0x30
      - series: 'coterie_link_loss_ratio{job="shop", instance="a", link="0", peer="2"}'
        values: 0.2x30
      - series: 'coterie_node_sick{job="shop", instance="a", node_id="2", state="quarantined"}'
        values: 1x30
      - series: 'coterie_problem{job="shop", instance="a", source="sam", kind="singleton_down"}'
        values: 1x30
      - series: 'coterie_problem{job="shop", instance="a", source="sam", kind="singleton_conflict"}'
        values: 1x30
      - series: 'coterie_problem{job="shop", instance="a", source="sam", kind="no_standby"}'
        values: 1x30
      - series: 'coterie_program_state{job="shop", instance="a", program="web", state="failed"}'
        values: 1x30
      - series: 'coterie_program_restarts_total{job="shop", instance="a", program="db"}'
        values: 0+1x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="NotQuorate"}', value: 1 }
          - { labels: '{alertname="RingStalled"}', value: 1 }
          - { labels: '{alertname="NodeMissing"}', value: 1 }
          - { labels: '{alertname="QuorumDeviceDown"}', value: 1 }
          - { labels: '{alertname="SplitBrain"}', value: 1 }
          - { labels: '{alertname="MembershipFlapping"}', value: 1 }
          - { labels: '{alertname="TokenNearlyLost"}', value: 1 }
          - { labels: '{alertname="Retransmissions"}', value: 1 }
          - { labels: '{alertname="LinkDown"}', value: 1 }
          - { labels: '{alertname="LinkLosesPackets"}', value: 1 }
          - { labels: '{alertname="BrokenConnection"}', value: 1 }
          - { labels: '{alertname="EngineHeld"}', value: 1 }
          - { labels: '{alertname="EngineProblem"}', value: 1 }
          - { labels: '{alertname="NotReady"}', value: 1 }
          - { labels: '{alertname="EngineFailing"}', value: 1 }
          - { labels: '{alertname="ActionsFailing"}', value: 1 }
          - { labels: '{alertname="EngineNearlyFull"}', value: 1 }
          - { labels: '{alertname="WebBudgetFull"}', value: 1 }
          - { labels: '{alertname="NodeSick"}', value: 1 }
          - { labels: '{alertname="WorkStranded"}', value: 1 }
          - { labels: '{alertname="ListenerDown"}', value: 1 }
          - { labels: '{alertname="SingletonDown"}', value: 1 }
          - { labels: '{alertname="SingletonConflict"}', value: 1 }
          - { labels: '{alertname="SingletonWithoutStandby"}', value: 1 }
          - { labels: '{alertname="ProgramFailing"}', value: 2 }
          - { labels: '{alertname="ClockWrong"}', value: 1 }
          - { labels: '{alertname="ArchiveLagging"}', value: 1 }
          - { labels: '{alertname="ArchiveShort"}', value: 1 }
          - { labels: '{alertname="StatusProblem"}', value: 1 }
          - { labels: '{alertname="ClientsBehind"}', value: 1 }
          - { labels: '{alertname="ConfigurationDiffers"}', value: 1 }

  - name: a rollout that is never finished
    interval: 1m
    input_series:
      - series: 'coterie_running_plugin{job="shop", instance="a", plugin="stock", package="stock", version="1.0.0"}'
        values: 1x90
      - series: 'coterie_running_plugin{job="shop", instance="b", plugin="stock", package="stock", version="2.0.0"}'
        values: 1x90
      - series: 'coterie_running_plugin{job="shop", instance="a", plugin="audit", package="audit", version="1.0.0"}'
        values: 1x90
      - series: 'coterie_running_plugin{job="shop", instance="b", plugin="audit", package="audit", version="1.0.0"}'
        values: 1x90
      - series: 'coterie_running_plugin{job="mail", instance="c", plugin="audit", package="audit", version="2.0.0"}'
        values: 1x90
      - series: 'coterie_running_plugin{job="shop", instance="a", plugin="cpg", package="@coterie/engine-cpg", version="0.2.0"}'
        values: 1x90
      - series: 'coterie_running_plugin{job="shop", instance="b", plugin="cpg", package="@coterie/engine-cpg", version="0.2.1"}'
        values: 1x90
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples: []
      - expr: count by (alertname, job, plugin) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="PluginVersionsDiffer", job="shop", plugin="stock"}', value: 1 }
