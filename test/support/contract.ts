/**
 * The metric contract, as `name type labels`. Dashboards and alert rules depend on it: add entries, never rename them.
 */
export const contract: readonly string[] = `
  kafka_brokers gauge
  kafka_broker_info gauge id address
  kafka_topic_partitions gauge topic
  kafka_topic_partition_leader gauge topic partition
  kafka_topic_partition_leader_is_preferred gauge topic partition
  kafka_topic_partition_replicas gauge topic partition
  kafka_topic_partition_in_sync_replica gauge topic partition
  kafka_topic_partition_under_replicated_partition gauge topic partition
  kafka_topic_partition_current_offset gauge topic partition
  kafka_topic_partition_oldest_offset gauge topic partition
  kafka_consumergroup_current_offset gauge consumergroup topic partition
  kafka_consumergroup_current_offset_sum gauge consumergroup topic
  kafka_consumergroup_lag gauge consumergroup topic partition
  kafka_consumergroup_lag_sum gauge consumergroup topic
  kafka_consumergroup_members gauge consumergroup

  kafka_ha_cluster_info gauge cluster_id mode version
  kafka_ha_verdict gauge
  kafka_ha_no_topic_writable gauge
  kafka_ha_alert_state gauge alertname kind broker problem topic address log_dir consumergroup source routing_id agreement
  kafka_ha_alert_planned gauge alertname kind broker problem topic address log_dir consumergroup source routing_id agreement
  kafka_ha_alert_all_checked gauge alertname
  kafka_ha_alert_text_id gauge alertname kind broker problem topic address log_dir consumergroup source routing_id
  kafka_ha_alert_text_rank gauge alertname kind broker problem topic address log_dir consumergroup source routing_id
  kafka_ha_alert_text gauge text_id annotation piece text
  kafka_ha_alert_description gauge text_id piece text
  kafka_ha_alert_link gauge text_id piece text
  kafka_ha_alert_new_steps_id gauge alertname kind broker problem topic address log_dir consumergroup source routing_id
  kafka_ha_alert_deferred_wait_seconds gauge alertname consumergroup topic routing_id agreement reason
  kafka_ha_alert_labels gauge alertname consumergroup topic routing_id severity
  kafka_ha_alert_topic_labels gauge consumergroup topic routing_id
  kafka_ha_alert_topic_ignored gauge consumergroup topic
  kafka_ha_alert_firing gauge alertname kind broker problem topic address log_dir consumergroup source routing_id severity
  kafka_ha_alert_firing_series gauge
  kafka_ha_alert_firing_text_id gauge alertname kind broker problem topic address log_dir consumergroup source routing_id severity
  kafka_ha_alert_brief gauge text_id annotation piece text
  kafka_ha_alert_text_timestamp_seconds gauge text_id
  kafka_ha_topic_held_age_seconds gauge topic
  kafka_ha_consumergroup_held_age_seconds gauge consumergroup
  kafka_ha_consumergroup_lag_sum_incomplete gauge consumergroup topic
  kafka_ha_consumergroup_state gauge consumergroup state
  kafka_ha_consumergroup_diagnosis gauge consumergroup diagnosis cause
  kafka_ha_consumergroup_over_limit gauge consumergroup
  kafka_ha_consumergroup_in_use gauge consumergroup
  kafka_ha_consumergroup_last_progress_timestamp_seconds gauge consumergroup
  kafka_ha_consumergroup_lag_limit_seconds gauge consumergroup
  kafka_ha_consumergroup_lag_limit_records gauge consumergroup
  kafka_ha_consumergroup_skipped_records_total counter consumergroup
  kafka_ha_consumergroup_label gauge consumergroup name value
  kafka_ha_consumergroup_lag_seconds gauge consumergroup topic partition
  kafka_ha_consumergroup_lost_records gauge consumergroup topic partition
  kafka_ha_consumergroup_uncommitted_records gauge consumergroup topic partition
  kafka_ha_consumergroup_assigned_partitions gauge consumergroup topic
  kafka_ha_consumergroup_member gauge consumergroup topic partition client_id host
  kafka_ha_consumergroup_retention_used_ratio gauge consumergroup topic partition
  kafka_ha_held_back_records gauge topic partition producer_id transactional_id
  kafka_ha_hanging_transaction_start_offset gauge topic partition producer_id transactional_id
  kafka_ha_stalled_consumergroups gauge
  kafka_ha_over_limit_consumergroups gauge group_team
  kafka_ha_consumergroup_stalled_since_timestamp_seconds gauge consumergroup offsets_partition
  kafka_ha_certificate_expiry_timestamp_seconds gauge kind member
  kafka_ha_certificate_renewal_overdue gauge kind member
  kafka_ha_certificate_rejected gauge kind member
  kafka_ha_topic_size_bytes gauge topic
  kafka_ha_log_dir_online gauge broker log_dir
  kafka_ha_log_dir_size_bytes gauge broker log_dir
  kafka_ha_log_dir_total_bytes gauge broker log_dir
  kafka_ha_log_dir_usable_bytes gauge broker log_dir
  kafka_ha_cluster_reachable gauge
  kafka_ha_topics gauge
  kafka_ha_partitions gauge
  kafka_ha_leaderless_partitions gauge
  kafka_ha_unreachable_leader_partitions gauge
  kafka_ha_unavailable_partitions gauge
  kafka_ha_under_replicated_partitions gauge
  kafka_ha_unreachable_isr_partitions gauge
  kafka_ha_stalled_partitions gauge
  kafka_ha_stalled_write_partitions gauge
  kafka_ha_unwritable_partitions gauge
  kafka_ha_blocked_consumergroups gauge
  kafka_ha_unreadable_records gauge
  kafka_ha_trouble_seconds gauge trouble broker kind
  kafka_ha_next_step gauge order action kind target reason
  kafka_ha_restart_caution gauge
  kafka_ha_advice_info gauge advice
  kafka_ha_open_incident_info gauge incident_url
  kafka_ha_trouble_overdue gauge trouble broker kind
  kafka_ha_trouble_planned gauge trouble broker kind
  kafka_ha_maintenance gauge kind member
  kafka_ha_server_pod_found gauge kind member
  kafka_ha_pods_readable gauge
  kafka_ha_under_min_isr_partitions gauge
  kafka_ha_at_min_isr_partitions gauge
  kafka_ha_single_isr_partitions gauge
  kafka_ha_reassigning_partitions gauge
  kafka_ha_broker_failure_margin gauge guarantee scope
  kafka_ha_broker_loss_leaderless_partitions gauge broker
  kafka_ha_broker_loss_unwritable_partitions gauge broker
  kafka_ha_broker_stop_allowed gauge broker
  kafka_ha_broker_awaited_partitions gauge broker
  kafka_ha_leader_changes_total counter reason
  kafka_ha_isr_shrinks_total counter
  kafka_ha_isr_expands_total counter
  kafka_ha_controller_changes_total counter
  kafka_ha_unavailable_partition_seconds_total counter
  kafka_ha_unwritable_partition_seconds_total counter
  kafka_ha_topic_unwritable_seconds_total counter topic
  kafka_ha_partition_unavailable_seconds histogram
  kafka_ha_unwritten_records_total counter
  kafka_ha_truncated_records_total counter topic
  kafka_ha_last_truncation_timestamp_seconds gauge topic
  kafka_ha_last_unclean_election_timestamp_seconds gauge topic
  kafka_ha_topic_min_insync_replicas gauge topic
  kafka_ha_topic_config gauge topic key
  kafka_topic_config gauge topic config
  kafka_topic_config_info gauge topic config value
  kafka_ha_topic_oldest_record_timestamp_seconds gauge topic
  kafka_ha_topic_newest_record_timestamp_seconds gauge topic
  kafka_ha_broker_config gauge broker key
  kafka_ha_config_risk gauge scope name risk
  kafka_ha_access_denied gauge resource operation
  kafka_ha_internal_topic_unusable gauge topic
  kafka_ha_address_problem gauge address problem
  kafka_ha_offline_replicas gauge
  kafka_ha_not_preferred_leader_partitions gauge
  kafka_ha_partition_unhealthy_since_timestamp_seconds gauge topic partition state
  kafka_ha_election_loss_records gauge topic partition broker
  kafka_ha_bootstrap_up gauge address
  kafka_ha_broker_expected gauge broker
  kafka_ha_broker_registered gauge broker
  kafka_ha_broker_fenced gauge broker
  kafka_ha_broker_up gauge broker
  kafka_ha_broker_verdict gauge broker reason
  kafka_ha_down_brokers gauge
  kafka_ha_metadata_current gauge
  kafka_ha_broker_down_reason gauge broker reason
  kafka_ha_broker_response_seconds gauge broker
  kafka_ha_broker_degraded gauge broker reason
  kafka_ha_stuck_replicas gauge broker leader
  kafka_ha_throttled_replicas gauge broker
  kafka_ha_broker_leaders gauge broker
  kafka_ha_broker_replicas gauge broker
  kafka_ha_broker_in_sync_replicas gauge broker
  kafka_ha_replica_lag_records gauge broker
  kafka_ha_controller_id gauge
  kafka_ha_controller_up gauge
  kafka_ha_controller_views gauge controller

  kafka_ha_canary_up gauge broker
  kafka_ha_canary_duration_seconds histogram broker step
  kafka_ha_canary_records_total counter broker
  kafka_ha_canary_failures_total counter broker reason
  kafka_ha_canary_lost_records_total counter
  kafka_ha_last_canary_loss_timestamp_seconds gauge
  kafka_ha_canary_uncovered_brokers gauge
  kafka_ha_canary_setup_problem gauge problem

  kafka_ha_quorum_configured_voters gauge kind
  kafka_ha_quorum_majority gauge kind
  kafka_ha_quorum_serving_voters gauge kind
  kafka_ha_quorum_failure_margin gauge kind
  kafka_ha_quorum_available gauge kind
  kafka_ha_migration_phase gauge phase
  kafka_ha_migration_pending_servers gauge kind
  kafka_ha_migration_zookeeper_lag_records gauge
  kafka_ha_migration_rollback_possible gauge
  kafka_ha_quorum_leader_id gauge kind
  kafka_ha_quorum_epoch gauge kind
  kafka_ha_quorum_elections_total counter kind
  kafka_ha_quorum_member_lag gauge kind member
  kafka_ha_zookeeper_server_state gauge server state

  kafka_ha_broker_session gauge broker session server
  kafka_ha_broker_session_timeout_seconds gauge broker
  kafka_ha_broker_session_expiry_timestamp_seconds gauge broker basis
  kafka_ha_broker_session_closed_total counter broker
  kafka_ha_broker_session_expired_total counter broker
  kafka_ha_failover_in_progress gauge kind member cause
  kafka_ha_broker_crash_loop_failures gauge broker
  kafka_ha_failovers_total counter kind cause
  kafka_ha_failover_phase_seconds histogram kind phase cause
  kafka_ha_last_failover_timestamp_seconds gauge kind member cause
  kafka_ha_last_failover_phase_seconds gauge kind member cause phase
  kafka_ha_zookeeper_sessions gauge server

  zk_up gauge zk_host
  zk_server_leader gauge zk_host
  zk_peer_state gauge zk_host state
  zk_ruok gauge zk_host
  zk_version gauge zk_host version

  kafka_ha_log_events_total counter component event
  kafka_ha_log_last_event_timestamp_seconds gauge component event
  kafka_ha_log_lines_total counter component level
  kafka_ha_log_origin_up gauge log_origin
  kafka_ha_log_gaps_total counter log_origin
  kafka_ha_log_file_up gauge file log_origin
  kafka_ha_log_file_lag_bytes gauge file log_origin
  kafka_ha_log_bytes_total counter file log_origin
  kafka_ha_log_rotations_total counter file log_origin
  kafka_ha_log_truncations_total counter file log_origin
  kafka_ha_log_cut_lines_total counter file log_origin

  kafka_ha_source_up gauge source
  kafka_ha_state_file_up gauge
  kafka_ha_alert_receiver_up gauge target
  kafka_ha_source_last_success_timestamp_seconds gauge source
  kafka_ha_source_duration_seconds gauge source
  kafka_ha_source_max_age_seconds gauge source
  kafka_ha_source_errors_total counter source target reason
  kafka_ha_requests_total counter source api
  kafka_ha_source_disagreements gauge kind
  kafka_ha_series_omitted gauge family
  kafka_ha_exporter_build_info gauge version revision node
`
  .split('\n')
  .map((line) => line.trim())
  .filter((line) => line !== '')

/** The labels of a metric family. undefined if the family is not in the contract. */
export function labelsOf(family: string): ReadonlySet<string> | undefined {
  return labelsByName.get(family)
}

const labelsByName = new Map(
  contract.map((line) => {
    const [name = '', , ...labels] = line.split(' ')
    return [name, new Set(labels)]
  }),
)
