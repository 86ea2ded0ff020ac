// Scripted simulator cases for ranges, stores, leases and brokers. Each plays one sequence of
// events that random seeds rarely produce.
//
// Each case is a named test (cases_test.cc). A "guard" is a numbered safety check in the product
// code. sabotage.cc switches guards off, and runs the cases to show that they detect this.
// tests/sim/README.md has an overview of the cases and of Raft's golden scripts.
#pragma once

#include <span>

#include "tests/sim/engine/outcome.h"

namespace skald::sim {

struct ScriptedCase {
  const char* name;
  Violation (*run)();
  /// The number of the guard without which this case fails, or 0 if the case is not tied to one
  /// particular guard.
  int guard = 0;
};

std::span<const ScriptedCase> scripted_cases();
/// Returns the scripted cases that run whole nodes with MQTT clients.
std::span<const ScriptedCase> mqtt_cases();

// members_cases.cc
Violation readded_on_the_same_store();
Violation removed_while_away_stays_dead();
Violation crash_at_every_step_of_a_joint_change();

// split_cases.cc
Violation lagging_parent_beside_its_moved_child();
Violation split_and_snapshots_in_every_order();
Violation vote_before_the_split_is_kept();
Violation parent_destroyed_before_the_split_is_flushed();
Violation parent_snapshot_before_the_split_is_replayed();

// install_cases.cc
Violation crash_at_every_step_of_a_snapshot_install();
Violation late_first_chunk_of_a_snapshot();
Violation crash_at_every_step_of_a_discard();
Violation a_replica_without_data_votes_only_for_a_complete_log();
Violation a_late_ack_of_a_replica_without_data();
Violation a_new_leader_lacks_the_commit_of_a_discard();
Violation a_replica_without_data_keeps_its_generation();
Violation a_late_snapshot_discards_nothing();
Violation a_late_split_spares_a_child_without_data();

// lease_cases.cc
Violation serve_lease_after_a_paused_leader();
Violation serve_lease_after_a_cut_off_replica();
Violation paused_leader_beside_its_successor();
Violation cut_off_replica_beside_a_reply();

// broker_cases.cc
Violation a_publish_waits_for_the_retained_publish_before_it();
Violation a_subscribe_waits_for_the_retained_publish_before_it();
Violation a_new_subscription_gets_a_message_live_or_as_retained();
Violation a_session_that_returns_gets_the_rest_of_its_retained_messages();
Violation what_a_member_has_not_finished_goes_to_another();
Violation a_full_inbox_of_a_member_costs_its_group_nothing();
Violation no_route_of_an_ended_session_is_left();
Violation a_read_of_a_queue_that_failed_is_tried_again();
Violation a_packet_id_is_free_after_pubcomp();
Violation publishers_go_on_when_their_receiver_reads();
Violation what_a_client_has_finished_does_not_come_again();
Violation a_second_subscriber_waits_for_the_route_too();

// cluster_cases.cc
Violation an_ack_waits_for_the_subscribers_node();
Violation a_takeover_from_another_node_closes_the_earlier_connection();
Violation a_question_to_a_node_that_dies_is_asked_again();
Violation a_node_that_never_returns_leaves_its_wills();
Violation the_end_of_an_epoch_outlives_the_leader_that_decided_it();
Violation an_epoch_ends_in_every_range_though_a_connection_breaks();
Violation no_route_of_an_ended_epoch_is_left();
Violation a_node_whose_epoch_was_ended_closes_its_clients();
Violation messages_of_a_member_whose_node_dies_go_to_another();
Violation a_new_leader_tells_sessions_of_their_queues();
Violation a_message_whose_delivery_was_lost_is_read_from_the_queue();
Violation an_eviction_outlives_the_leader_that_ordered_it();
Violation an_eviction_that_was_lost_is_repeated();
Violation nothing_comes_late_from_an_ended_epoch();
Violation a_will_comes_once_though_the_next_leader_repeats_it();
Violation a_dropped_message_does_not_follow_a_later_one();
Violation a_leader_that_stood_still_passes_nothing_old_on();

// lease_loss_cases.cc
Violation a_will_waits_for_the_routes_of_its_node();
Violation an_ended_epoch_answers_no_retained_publish();
Violation a_node_that_stood_still_hears_of_takeovers_first();
Violation an_epoch_that_has_ended_reads_no_queue();
Violation a_message_waits_for_members_that_its_node_has_not_heard_of();
Violation a_publish_waits_for_the_lease_of_its_node();
Violation a_node_without_a_lease_closes_new_clients();

// delivery_channel_cases.cc, except for the last case, which is in cluster_cases.cc
Violation what_a_broken_connection_lost_comes_once();
Violation publications_of_a_new_epoch_arrive();
Violation a_node_that_says_nothing_delays_an_ack_only_briefly();
Violation a_message_for_a_silent_node_goes_to_another_member();
Violation a_qos_2_publish_comes_once_though_its_node_dies();

// host_cases.cc
Violation a_request_to_idle_stores_does_not_wait_for_their_ticks();
Violation idle_nodes_keep_their_leases();
Violation a_node_that_starts_gets_its_lease_at_once();
Violation an_idle_node_publishes_a_delayed_will_in_time();
Violation a_request_to_a_leader_that_stands_still_is_asked_again();
Violation a_request_to_a_store_that_has_failed_is_asked_again();
Violation no_ack_waits_for_an_election_after_a_hand_over();
Violation a_hand_over_ends_though_the_other_nodes_are_gone();
Violation only_retained_qos_0_waits_for_a_later_sync();
Violation a_store_whose_data_fails_reopens_it_and_loses_nothing();

// disk_cases.cc
Violation garbage_stops_no_tenant_that_holds_little();
Violation a_tenant_beyond_its_share_leaves_room_to_another();
Violation the_ballast_outlasts_a_program_that_fills_the_disk();
Violation garbage_is_reclaimed_sooner_with_little_room();
Violation a_full_follower_catches_up_after_the_deletion();
Violation a_full_leader_holds_no_log_and_a_full_follower_takes_no_snapshot();
Violation a_snapshot_takes_the_room_of_the_data_that_it_replaces();
Violation a_snapshot_that_is_too_large_takes_no_room();
Violation a_snapshot_in_the_reserve_leaves_room_to_compact_it();
Violation a_snapshot_waits_for_compactions_that_lack_room();

// operator_cases.cc
Violation a_first_seed_that_lost_its_disk_founds_no_second_cluster();
Violation a_new_cluster_serves_when_it_survives_the_loss_of_its_founder();
Violation no_node_is_removed_without_a_quorum();
Violation a_removal_reaches_the_leaders_of_all_ranges();
Violation a_removed_node_serves_and_is_heard_until_its_ranges_have_moved();
Violation a_node_that_was_away_learns_of_its_removal();
Violation a_removed_node_does_not_begin_to_serve();
Violation drained_nodes_take_clients_when_the_last_other_one_dies();
Violation a_drain_outlasts_a_restart();
Violation a_new_node_at_the_address_of_a_dead_one_gets_its_seats();
Violation four_nodes_keep_three_voters_when_one_is_replaced();
Violation a_third_node_is_not_ready_while_the_second_is_silent();
Violation a_node_that_lost_its_seats_in_a_silence_gets_those_of_a_dead_one();
Violation the_loss_of_one_of_three_zones_costs_no_quorum();
Violation a_voter_that_is_away_for_some_seconds_keeps_its_seat();
Violation a_broken_link_kills_no_node();
Violation a_replica_whose_members_are_all_gone_is_removed();
Violation a_node_on_an_old_copy_of_its_directory_is_never_heard();
Violation a_node_that_is_cut_off_turns_unready_and_lets_its_clients_go();
Violation a_stop_waits_for_acknowledged_messages_to_a_silent_node();
Violation a_node_without_a_majority_stops_all_the_same();

// weather_cases.cc
Violation a_slow_reader_on_another_node_holds_its_publisher();
Violation a_held_publisher_goes_on_when_the_node_of_its_reader_dies();
Violation a_node_without_a_lease_answers_pings();
Violation retained_values_never_go_backwards();
Violation a_subscription_that_replaces_another_ends_with_the_newest_value();
Violation only_what_needs_retained_messages_waits_for_their_lease();
Violation a_client_that_is_sent_away_and_returns_has_no_will();
Violation one_slow_disk_delays_no_client_of_another_node();
Violation nodes_are_replaced_one_by_one_as_soon_as_they_are_ready();
Violation a_node_is_ready_when_its_copies_have_caught_up();
Violation a_busy_range_is_copied_though_that_takes_long();
Violation a_node_that_lost_its_disk_leaves_no_id_behind();
Violation a_node_turns_unready_when_no_client_can_connect();
Violation wills_outlast_the_epoch_of_their_leader();
Violation a_route_that_comes_after_its_removal_is_refused();
Violation a_fed_message_is_not_queued_behind_a_newer_one();
Violation a_node_that_dies_during_its_copy_does_not_hold_up_the_next();
Violation a_late_attach_spares_the_newer_session();
Violation a_disconnect_behind_a_subscribe_counts();
Violation a_storm_of_clients_that_give_up_leaves_no_work();

// will_cases.cc
Violation a_late_will_spares_the_birth_of_a_new_client_id();
Violation a_stop_that_cannot_publish_all_wills_doubles_none();
Violation subscribers_get_the_wills_of_a_stop();
Violation a_late_will_replaces_all_other_messages();
Violation a_client_that_cannot_cancel_its_will_is_sent_away_after_it();

// presence_cases.cc
Violation an_event_on_its_way_outlives_its_leader();
Violation events_outlast_the_epoch_of_their_leader();
Violation an_event_waits_for_the_routes_of_its_node();

// queue_cases.cc
Violation a_new_leader_tells_consumers_of_their_claims();
Violation a_claim_that_a_broken_link_lost_is_told_again();
Violation a_member_that_was_taken_over_is_closed_before_it_gets_claims();
Violation a_member_whose_node_stands_still_holds_one_window();
Violation claims_return_when_sixty_members_leave_at_once();
Violation a_qos_2_claim_that_crosses_a_leave_returns();
Violation a_publish_that_comes_again_is_appended_once();
Violation a_claim_that_two_leaders_hand_over_comes_once();
Violation a_member_joins_while_the_last_one_leaves();
Violation a_late_route_to_an_ended_queue_does_not_stay();
Violation a_member_that_never_acknowledges_holds_one_window();
Violation only_the_message_that_ends_its_members_is_a_dead_letter();
Violation a_message_that_all_members_pass_does_not_go_round();
Violation a_topic_of_an_ordered_group_is_open_at_one_member();
Violation qos_2_does_not_overtake_qos_1_that_returns_to_an_ordered_group();
Violation a_join_after_its_resign_founds_no_queue();
Violation an_ack_waits_for_the_queue();
Violation a_slow_group_holds_its_publisher();
Violation a_job_that_was_only_in_flight_is_charged_no_try();
Violation a_rejected_job_pauses_with_its_topic();
Violation a_worker_that_withholds_an_ack_is_closed();
Violation a_delayed_message_that_two_leaders_publish_comes_once();

// receipt_cases.cc
Violation a_message_that_was_sent_cannot_be_cancelled();
Violation a_repeated_id_sends_nothing();
Violation a_dropped_message_is_not_acknowledged();

// stream_cases.cc
Violation a_reader_gets_again_what_it_has_not_acknowledged();
Violation a_reader_that_leaves_goes_on_at_another_node();
Violation a_stalled_reader_misses_nothing();
Violation a_reader_at_the_end_gets_new_messages_at_once();
Violation passed_messages_wait_for_an_absent_member();
Violation a_message_is_unreadable_when_the_last_member_passes_it();
Violation no_publisher_waits_for_an_absent_member();
Violation a_member_with_new_rights_gets_the_messages_that_it_passed();
Violation qos_0_goes_to_a_member_that_may_read_it();
Violation a_clean_start_spares_the_session_of_another_user();
Violation messages_of_a_worker_that_hangs_outlive_its_node();
Violation qos_1_of_a_persistent_member_returns_and_is_not_sent_again();

// set_up_cases.cc
Violation files_of_any_age_take_no_definition_back();
Violation a_changing_filter_neither_loses_nor_doubles();

// cleanup_cases.cc
Violation a_client_that_returns_during_a_bulk_end_keeps_its_session();
Violation an_erasure_goes_on_across_a_split_and_a_crash();
Violation a_bulk_end_closes_connections_on_other_nodes();
Violation a_session_that_is_ended_while_it_subscribes_leaves_no_route();
Violation a_deleted_tenant_is_purged_although_its_purger_dies();
Violation a_deleted_tenant_is_purged_across_splits_and_restarts();
Violation a_late_purge_spares_the_next_tenant();
Violation a_lowered_expiry_limit_reaches_offline_sessions();
Violation the_queue_of_a_removed_sink_takes_nothing();

// expiry_cases.cc
Violation expired_messages_leave_an_offline_session();
Violation an_expired_message_that_was_sent_comes_again();
Violation an_expired_message_makes_room_behind_a_live_one();
Violation a_returning_client_does_not_wait_for_its_expired_messages();
Violation a_hidden_message_does_not_follow_a_later_one();
Violation expired_messages_leave_a_group();
Violation a_claim_that_has_expired_leaves_when_it_returns();
Violation a_restart_after_the_clock_was_set_expires_nothing();
Violation a_clock_that_was_behind_expires_nothing_when_it_is_right_again();

// room_cases.cc
Violation a_greedy_tenant_leaves_room_for_another();
Violation the_smallest_disk_limits_a_publisher_on_another_node();
Violation a_full_node_limits_nobody_while_it_is_drained();
Violation a_burst_behind_a_stalled_disk_stays_within_its_share();
Violation an_absent_session_leaves_room_for_another();
Violation an_abandoned_group_leaves_room_for_another();
Violation a_full_tenant_reaches_consumers_that_keep_up();
Violation a_full_tenant_stores_nothing_for_the_absent();
Violation a_publish_that_a_full_queue_refuses_reaches_nobody();
Violation a_queue_takes_what_several_nodes_have_admitted();
Violation a_publish_that_all_receivers_drop_is_refused();
Violation retained_messages_for_sessions_wait_for_room();
Violation long_filters_leave_room_for_another_tenant();
Violation a_full_tenant_resumes_sessions_but_begins_few();
Violation presence_states_leave_the_retained_limit_to_clients();
Violation large_publishes_on_all_loops_stay_within_their_share();
Violation a_tenant_with_little_room_writes_slowly();
Violation a_tenant_writes_into_the_reserve_only_slowly();
Violation long_filters_fill_no_other_node_between_its_reports();
Violation long_names_leave_room_for_another_tenant();
Violation large_wills_filters_and_clears_keep_a_pace();
Violation wills_for_the_absent_leave_room_for_another_tenant();

// budget_cases.cc
Violation stalled_subscribers_leave_memory_to_another_tenant();
Violation a_stalled_subscriber_leaves_memory_to_its_tenant();
Violation a_healthy_subscriber_of_a_full_tenant_loses_nothing();
Violation a_payload_for_many_subscribers_counts_once();
Violation a_crowd_of_small_backlogs_takes_no_room_from_another_tenant();
Violation unread_output_counts_for_its_tenant();
Violation a_tenant_leaves_connections_to_another();
Violation the_only_tenant_takes_all_connections();
Violation refused_sockets_leave_room_for_new_ones();
Violation a_channel_to_a_silent_node_keeps_room_for_another_tenant();

// capacity_cases.cc
Violation nine_nodes_even_out_and_come_to_rest();
Violation ranges_of_one_voter_spread_over_five_nodes();
Violation a_move_outlasts_the_timeout_of_its_change();
Violation a_full_node_gets_replicas_only_when_it_has_room();
Violation the_file_of_one_node_changes_no_count();
Violation edge_nodes_count_for_no_quorum();
Violation silent_edge_nodes_are_forgotten_and_may_return();
Violation a_removed_node_publishes_no_will();
Violation a_removal_passes_over_a_node_that_cannot_write();
Violation the_end_of_an_epoch_reaches_the_child_of_an_unknown_split();
Violation a_replaced_connection_gets_nothing_when_its_node_returns();
Violation the_only_link_between_two_voters_may_not_stop();

// damage_cases.cc
Violation a_damaged_node_gives_up_its_leaderships();
Violation a_leader_that_cannot_read_lets_another_deliver();
Violation a_damaged_node_wins_no_election_against_a_sound_one();
Violation a_node_without_its_data_keeps_the_quorum();
Violation no_node_may_stop_beside_a_damaged_one();
Violation a_log_without_its_end_elects_nobody();
Violation a_damaged_node_stays_while_the_quorum_needs_it();
Violation nothing_is_deleted_if_all_copies_are_damaged();
Violation two_damaged_nodes_rebuild_one_after_the_other();
Violation a_node_that_rots_again_waits_for_an_operator();
Violation a_scrub_names_the_copy_that_differs_and_rebuilds_nothing();
Violation clients_leave_a_node_whose_disk_hangs();

// level_cases.cc
Violation the_level_stays_while_a_node_has_the_older_release();
Violation the_level_stays_while_a_member_is_silent();
Violation an_older_release_is_refused_after_the_raise();
Violation a_raise_is_completed_after_all_nodes_have_crashed();

}  // namespace skald::sim
