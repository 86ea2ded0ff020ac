// Declares the streams that operators define, carries out their other commands, and takes each
// change to the partitions and the routes. It also keeps each stream within its max_bytes.
//
// A part of the loop's broker; see Declarations. A stream gets its routes only when all partitions
// know it, and loses them first. So a route never leads to a partition that is still missing. Each
// step may be repeated, also by two nodes at once.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "mqtt/broker/queues/declarations.h"
#include "mqtt/broker/queues/queue_calls.h"

namespace skald::broker {

dist::QueueReceiver receiver_of(std::string_view name, const stream::Declaration& declaration);

class DeclaredStreams {
 public:
  using Told = Declarations::Told;

  DeclaredStreams(LoopState& loop, InboxCalls& inbox, QueueCalls& calls)
      : loop_(loop), inbox_(inbox), calls_(calls) {}

  // `told` is called when the command is in effect on all nodes. With `only_checks`, it tells
  // only whether this node would refuse it.

  /// Creates a stream. If it exists, it must have these very settings.
  void add(const config::StreamOptions& wanted, Told told, bool only_checks = false);
  /// Runs a Change, Purge or Delete.
  void command(const std::string& tenant, const std::string& name, stream::Operation operation,
               Told told, bool only_checks = false);

  /// Carries out an intent of a partition that this node leads.
  void spread(RangeId range, const stream::Changed& changed);
  /// Asks all partitions of this one's stream for their sizes, and shrinks the largest if the sum
  /// is too high. Several nodes may do so at once, because they find about the same size.
  void weigh(const inbox::Name& partition, const stream::Declaration& declared);

  // For DeclaredStates. These bypass the tenant's limits, as the node's file does.
  void describe(const std::string& tenant, const std::string& name, Declarations::Described done);
  /// Does nothing unless it still has this version.
  void replace(const config::StreamOptions& wanted, std::uint64_t version, const Told& told);

 private:
  struct Name {
    std::string tenant;
    std::string stream;

    auto operator<=>(const Name&) const = default;
  };
  using Answered = std::function<void(const stream::Answer&)>;

  void if_it_fits(const Name& name, std::uint64_t max_bytes, const Told& told,
                  QueueCalls::Done then);
  bool reserve(const Name& name, const std::string& filter, std::uint32_t partitions, Told& told);
  void call(const Name& name, std::uint32_t partition, stream::Operation operation,
            Answered answered);
  void finish(const Name& name, const stream::Answer& answer, std::string words, const Told& told);
  void spread(const Name& name, const stream::Declaration& declaration, QueueCalls::Done done);
  void tell_partitions(const Name& name, const stream::Declaration& declaration,
                       QueueCalls::Done done);
  void change_routes(const Name& name, const stream::Declaration& declaration,
                     QueueCalls::Done done);

  LoopState& loop_;
  InboxCalls& inbox_;
  QueueCalls& calls_;
  Declarations declarations_{loop_, "stream"};
  /// The streams that are being weighed. With a version, they must be weighed again afterwards.
  std::map<Name, stream::Declaration> weighing_;
};

}  // namespace skald::broker
