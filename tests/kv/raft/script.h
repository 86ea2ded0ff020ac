// Runs golden scripts for the Raft core. A script lists commands and their exact expected output.
//
// A script is a series of blocks. Each block has command lines, a line "----", the expected output,
// and a blank line. Lines that begin with # are comments. In these commands, ID is a replica, and
// [] marks optional arguments:
//   group N [learners=4,5] [option=value ...]   creates replicas 1..N; all but the learners vote
//   node ID [option=value ...]                  creates an empty replica
//   tick ID [n]     campaign ID     propose ID text [size=bytes]     read ID context
//   change ID voters=1,2 [learners=3]     transfer ID TO     disconnected ID PEER
//   ready ID        takes a Ready, prints it, and queues its messages and writes
//   sync ID [n]     makes n queued writes (or all) durable
//   deliver ID [from=ID] [n=count]     drop ID [...]
//   duplicate ID [...]     like deliver, but the messages also stay in flight
//   forge FROM TO term=T prev=I prev_term=T commit=I   an empty Append made by hand
//   drop            drops all messages in flight
//   block A B       drops messages from A to B, until `unblock`
//   crash ID        crashes the replica, and drops the messages in flight to it
//   copy ID         copies its disk     reset ID    crashes it, and restarts it from that copy
//   apply ID     restart ID     compact ID index     snapshot FROM TO [lost]
//   stabilize [ID ...] [quiet]     runs these replicas (or all) until they have no work left
//   status [ID]     log ID     network
#pragma once

#include <string>

namespace skald::raft::script {

/// Runs the script. Returns its text with each expected output replaced by the actual one.
std::string run(const std::string& script);

}  // namespace skald::raft::script
