#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

#define SKALD_CASE(name, guard) \
  { #name, name, guard }

constexpr ScriptedCase kOfStores[] = {
    SKALD_CASE(readded_on_the_same_store, 0),
    SKALD_CASE(removed_while_away_stays_dead, 0),
    SKALD_CASE(crash_at_every_step_of_a_joint_change, 0),
    SKALD_CASE(lagging_parent_beside_its_moved_child, 0),
    SKALD_CASE(split_and_snapshots_in_every_order, 0),
    SKALD_CASE(vote_before_the_split_is_kept, 0),
    SKALD_CASE(parent_destroyed_before_the_split_is_flushed, 0),
    SKALD_CASE(parent_snapshot_before_the_split_is_replayed, 0),
    SKALD_CASE(crash_at_every_step_of_a_snapshot_install, 0),
    SKALD_CASE(late_first_chunk_of_a_snapshot, 0),
    SKALD_CASE(serve_lease_after_a_paused_leader, 0),
    SKALD_CASE(serve_lease_after_a_cut_off_replica, 0),
    SKALD_CASE(paused_leader_beside_its_successor, 0),
    SKALD_CASE(cut_off_replica_beside_a_reply, 0),
};

constexpr ScriptedCase kWithClients[] = {
    SKALD_CASE(a_publish_waits_for_the_retained_publish_before_it, 204),
    SKALD_CASE(a_subscribe_waits_for_the_retained_publish_before_it, 211),
    SKALD_CASE(a_new_subscription_gets_a_message_live_or_as_retained, 212),
    SKALD_CASE(a_session_that_returns_gets_the_rest_of_its_retained_messages, 213),
    SKALD_CASE(what_a_member_has_not_finished_goes_to_another, 214),
    SKALD_CASE(what_a_full_inbox_refuses_goes_to_another_member, 215),
    SKALD_CASE(no_route_of_an_ended_session_is_left, 218),
    SKALD_CASE(a_read_of_a_queue_that_failed_is_tried_again, 220),
    SKALD_CASE(a_packet_id_is_free_after_pubcomp, 221),
    SKALD_CASE(publishers_go_on_when_their_receiver_reads, 224),
    SKALD_CASE(what_a_client_has_finished_does_not_come_again, 225),
    SKALD_CASE(a_second_subscriber_waits_for_the_route_too, 226),
    SKALD_CASE(an_ack_waits_for_the_subscribers_node, 231),
    SKALD_CASE(a_takeover_from_another_node_closes_the_earlier_connection, 232),
    SKALD_CASE(a_question_to_a_node_that_dies_is_asked_again, 233),
    SKALD_CASE(a_node_that_never_returns_leaves_its_wills, 234),
    SKALD_CASE(the_end_of_an_epoch_outlives_the_leader_that_decided_it, 235),
    SKALD_CASE(an_epoch_ends_in_every_range_though_a_connection_breaks, 236),
    SKALD_CASE(no_route_of_an_ended_epoch_is_left, 237),
    SKALD_CASE(a_node_whose_epoch_was_ended_closes_its_clients, 238),
    SKALD_CASE(messages_of_a_member_whose_node_dies_go_to_another, 239),
    SKALD_CASE(a_new_leader_tells_sessions_of_their_queues, 240),
    SKALD_CASE(a_message_whose_delivery_was_lost_is_read_from_the_queue, 240),
    SKALD_CASE(an_eviction_outlives_the_leader_that_ordered_it, 241),
    SKALD_CASE(an_eviction_that_was_lost_is_repeated, 241),
    SKALD_CASE(nothing_comes_late_from_an_ended_epoch, 242),
    SKALD_CASE(a_will_comes_once_though_the_next_leader_repeats_it, 243),
    SKALD_CASE(a_qos_2_publish_comes_once_though_its_node_dies, 243),
    SKALD_CASE(a_leader_that_stood_still_passes_nothing_old_on, 244),
    SKALD_CASE(a_will_waits_for_the_routes_of_its_node, 245),
    SKALD_CASE(an_ended_epoch_answers_no_retained_publish, 246),
    SKALD_CASE(a_node_that_stood_still_hears_of_takeovers_first, 247),
    SKALD_CASE(an_epoch_that_has_ended_reads_no_queue, 248),
    SKALD_CASE(a_message_waits_for_members_that_its_node_has_not_heard_of, 249),
    SKALD_CASE(a_publish_waits_for_the_lease_of_its_node, 421),
    SKALD_CASE(a_node_without_a_lease_closes_new_clients, 422),
    SKALD_CASE(a_node_that_stays_without_a_lease_sends_its_clients_away, 423),
    SKALD_CASE(a_question_to_a_node_that_dies_is_asked_again, 250),
    SKALD_CASE(what_a_broken_connection_lost_comes_once, 301),
    SKALD_CASE(what_a_broken_connection_lost_comes_once, 302),
    SKALD_CASE(what_a_broken_connection_lost_comes_once, 303),
    SKALD_CASE(publications_of_a_new_epoch_arrive, 304),
    SKALD_CASE(what_a_broken_connection_lost_comes_once, 305),
    SKALD_CASE(a_node_that_says_nothing_delays_an_ack_only_briefly, 306),
    SKALD_CASE(messages_of_a_member_whose_node_dies_go_to_another, 307),
    SKALD_CASE(a_message_for_a_silent_node_goes_to_another_member_before_its_ack, 308),
    SKALD_CASE(a_request_to_idle_stores_does_not_wait_for_their_ticks, 401),
    SKALD_CASE(a_request_to_idle_stores_does_not_wait_for_their_ticks, 402),
    SKALD_CASE(idle_nodes_keep_their_leases, 403),
    SKALD_CASE(idle_nodes_keep_their_leases, 404),
    SKALD_CASE(an_idle_node_publishes_a_delayed_will_in_time, 405),
    SKALD_CASE(a_request_to_a_leader_that_stands_still_is_asked_again, 406),
    SKALD_CASE(a_request_to_a_store_that_has_failed_is_asked_again, 406),
    SKALD_CASE(no_ack_waits_for_an_election_after_a_hand_over, 407),
    SKALD_CASE(no_ack_waits_for_an_election_after_a_hand_over, 408),
    SKALD_CASE(a_hand_over_ends_though_the_other_nodes_are_gone, 409),
    SKALD_CASE(a_first_seed_that_lost_its_disk_founds_no_second_cluster, 431),
    SKALD_CASE(a_new_cluster_serves_when_it_survives_the_loss_of_its_founder, 432),
    SKALD_CASE(no_node_is_removed_without_a_quorum, 433),
    SKALD_CASE(a_removal_reaches_the_leaders_of_all_ranges, 434),
    SKALD_CASE(a_removed_node_serves_and_is_heard_until_its_ranges_have_moved, 435),
    SKALD_CASE(a_removed_node_serves_and_is_heard_until_its_ranges_have_moved, 436),
    SKALD_CASE(a_node_that_was_away_learns_of_its_removal, 437),
    SKALD_CASE(drained_nodes_take_clients_when_the_last_other_one_dies, 438),
    SKALD_CASE(a_new_node_at_the_address_of_a_dead_one_gets_its_seats, 439),
    SKALD_CASE(a_voter_that_is_away_for_some_seconds_keeps_its_seat, 440),
    SKALD_CASE(a_replica_whose_members_are_all_gone_is_removed, 441),
    SKALD_CASE(four_nodes_keep_three_voters_when_one_is_replaced, 442),
    SKALD_CASE(a_node_on_an_old_copy_of_its_directory_is_never_heard, 461),
    SKALD_CASE(a_node_on_an_old_copy_of_its_directory_is_never_heard, 462),
    SKALD_CASE(a_broken_link_kills_no_node, 463),
    SKALD_CASE(a_drain_outlasts_a_restart, 464),
    SKALD_CASE(a_removed_node_does_not_begin_to_serve, 481),
    SKALD_CASE(a_node_that_is_cut_off_turns_unready_and_lets_its_clients_go, 482),
    SKALD_CASE(no_ack_waits_for_an_election_after_a_hand_over, 483),
    SKALD_CASE(a_node_without_a_majority_stops_all_the_same, 484),
    SKALD_CASE(a_node_that_is_cut_off_turns_unready_and_lets_its_clients_go, 485),
    SKALD_CASE(a_stop_waits_for_acknowledged_messages_to_a_silent_node, 251),
    SKALD_CASE(a_store_whose_data_fails_reopens_it_and_loses_nothing, 0),
};

constexpr ScriptedCase kFailing[] = {
    SKALD_CASE(a_slow_reader_on_another_node_holds_its_publisher, 0),
    SKALD_CASE(nodes_are_replaced_one_by_one_as_soon_as_they_are_ready, 0),
    SKALD_CASE(one_slow_disk_delays_no_client_of_another_node, 0),
    SKALD_CASE(messages_of_a_worker_that_hangs_outlive_its_node, 0),
};

}  // namespace

std::span<const ScriptedCase> scripted_cases() { return kOfStores; }
std::span<const ScriptedCase> mqtt_cases() { return kWithClients; }
std::span<const ScriptedCase> failing_cases() { return kFailing; }

}  // namespace skald::sim
