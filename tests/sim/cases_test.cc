// The scripted cases, one named test each.
#define BOOST_TEST_MODULE cases
#include "tests/sim/cases.h"

#include <boost/test/unit_test.hpp>

namespace skald::sim {

#define SKALD_CASE_TEST(name)                                                  \
  BOOST_AUTO_TEST_CASE(name##_case) {                                          \
    const Violation violation = name();                                        \
    BOOST_TEST(violation.none(), violation.checker << ": " << violation.what); \
  }

SKALD_CASE_TEST(readded_on_the_same_store)
SKALD_CASE_TEST(removed_while_away_stays_dead)
SKALD_CASE_TEST(crash_at_every_step_of_a_joint_change)
SKALD_CASE_TEST(lagging_parent_beside_its_moved_child)
SKALD_CASE_TEST(split_and_snapshots_in_every_order)
SKALD_CASE_TEST(vote_before_the_split_is_kept)
SKALD_CASE_TEST(parent_destroyed_before_the_split_is_flushed)
SKALD_CASE_TEST(parent_snapshot_before_the_split_is_replayed)
SKALD_CASE_TEST(crash_at_every_step_of_a_snapshot_install)
SKALD_CASE_TEST(late_first_chunk_of_a_snapshot)
SKALD_CASE_TEST(serve_lease_after_a_paused_leader)
SKALD_CASE_TEST(serve_lease_after_a_cut_off_replica)
SKALD_CASE_TEST(paused_leader_beside_its_successor)
SKALD_CASE_TEST(cut_off_replica_beside_a_reply)

SKALD_CASE_TEST(a_publish_waits_for_the_retained_publish_before_it)
SKALD_CASE_TEST(a_subscribe_waits_for_the_retained_publish_before_it)
SKALD_CASE_TEST(a_new_subscription_gets_a_message_live_or_as_retained)
SKALD_CASE_TEST(a_session_that_returns_gets_the_rest_of_its_retained_messages)
SKALD_CASE_TEST(what_a_member_has_not_finished_goes_to_another)
SKALD_CASE_TEST(what_a_full_inbox_refuses_goes_to_another_member)
SKALD_CASE_TEST(no_route_of_an_ended_session_is_left)
SKALD_CASE_TEST(a_read_of_a_queue_that_failed_is_tried_again)
SKALD_CASE_TEST(a_packet_id_is_free_after_pubcomp)
SKALD_CASE_TEST(publishers_go_on_when_their_receiver_reads)
SKALD_CASE_TEST(what_a_client_has_finished_does_not_come_again)
SKALD_CASE_TEST(a_second_subscriber_waits_for_the_route_too)

SKALD_CASE_TEST(an_ack_waits_for_the_subscribers_node)
SKALD_CASE_TEST(a_takeover_from_another_node_closes_the_earlier_connection)
SKALD_CASE_TEST(a_question_to_a_node_that_dies_is_asked_again)
SKALD_CASE_TEST(a_node_that_never_returns_leaves_its_wills)
SKALD_CASE_TEST(the_end_of_a_life_outlives_the_leader_that_decided_it)
SKALD_CASE_TEST(a_life_ends_in_every_range_though_a_connection_breaks)
SKALD_CASE_TEST(no_route_of_an_ended_life_is_left)
SKALD_CASE_TEST(a_node_whose_life_was_ended_closes_its_clients)
SKALD_CASE_TEST(messages_of_a_member_whose_node_dies_go_to_another)
SKALD_CASE_TEST(a_new_leader_tells_sessions_of_their_queues)
SKALD_CASE_TEST(a_message_whose_delivery_was_lost_is_read_from_the_queue)
SKALD_CASE_TEST(an_eviction_outlives_the_leader_that_ordered_it)
SKALD_CASE_TEST(an_eviction_that_was_lost_is_repeated)
SKALD_CASE_TEST(nothing_comes_late_from_an_ended_life)
SKALD_CASE_TEST(a_will_comes_once_though_the_next_leader_repeats_it)
SKALD_CASE_TEST(a_leader_that_stood_still_passes_nothing_old_on)
SKALD_CASE_TEST(a_will_waits_for_the_routes_of_its_node)
SKALD_CASE_TEST(an_ended_life_answers_no_retained_publish)
SKALD_CASE_TEST(a_node_that_stood_still_hears_of_takeovers_first)
SKALD_CASE_TEST(a_life_that_has_ended_reads_no_queue)
SKALD_CASE_TEST(a_message_waits_for_members_that_its_node_has_not_heard_of)
SKALD_CASE_TEST(what_a_broken_connection_lost_comes_once)
SKALD_CASE_TEST(publications_of_a_new_life_arrive)
SKALD_CASE_TEST(a_node_that_says_nothing_delays_an_ack_only_briefly)
SKALD_CASE_TEST(a_message_for_a_silent_node_goes_to_another_member_before_its_ack)
SKALD_CASE_TEST(a_qos_2_publish_comes_once_though_its_node_dies)

SKALD_CASE_TEST(a_request_to_idle_stores_does_not_wait_for_their_ticks)
SKALD_CASE_TEST(idle_nodes_keep_their_leases)
SKALD_CASE_TEST(an_idle_node_publishes_a_delayed_will_in_time)
SKALD_CASE_TEST(a_request_to_a_leader_that_stands_still_is_asked_again)
SKALD_CASE_TEST(a_request_to_a_store_that_has_failed_is_asked_again)
SKALD_CASE_TEST(no_ack_waits_for_an_election_after_a_hand_over)
SKALD_CASE_TEST(a_hand_over_ends_though_the_other_nodes_are_gone)
SKALD_CASE_TEST(a_store_whose_data_fails_reopens_it_and_loses_nothing)

}  // namespace skald::sim
