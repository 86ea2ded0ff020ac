// Runs golden scripts for the Raft core. A script lists commands and their exact expected output.
//
// A block is some command lines, "----", the output, a blank line; lines that begin with # are
// comments. Commands (ID is a replica, [] is optional):
//   group N [learners=4,5] [option=value ...]   replicas 1..N; all but the learners vote
//   node ID [option=value ...]                  a replica that knows nothing yet
//   tick ID [n]     campaign ID     propose ID text [size=bytes]     read ID context
//   change ID voters=1,2 [learners=3]     transfer ID TO     disconnected ID PEER
//   ready ID        takes a Ready and prints it; its messages and writes wait
//   sync ID [n]     n queued writes (or all) become durable
//   deliver ID [from=ID] [n=count]   drop ID [...]   duplicate ID [...] (delivers and keeps)
//   forge FROM TO term=T prev=I prev_term=T commit=I   an empty Append made by hand
//   drop            all messages in flight are lost
//   block A B       messages from A to B are lost, until `unblock`
//   crash ID        messages in flight to it are lost, too
//   apply ID     restart ID     compact ID index     snapshot FROM TO [lost]
//   stabilize [ID ...] [quiet]     runs these replicas (or all) until nothing moves
//   status [ID]     log ID     network
#pragma once

#include <string>

namespace skald::raft::script {

/// Runs the script, and returns it with the actual outputs.
std::string run(const std::string& script);

}  // namespace skald::raft::script
