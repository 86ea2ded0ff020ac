#include "mqtt/operations/admin/store/stream_queries.h"

#include <algorithm>

#include "mqtt/operations/admin/store/each_led.h"

namespace skald::admin {

namespace {

std::string each_partition(
    host::Store& store, const std::string& resume, std::size_t left,
    absl::FunctionRef<void(const std::string&, const stream::Partition&)> visit) {
  return each_led(store, &inbox::StateMachine::streams, resume, left,
                  [&](host::Replica&, const std::string& tenant, const stream::Partition& one) {
                    visit(tenant, one);
                  });
}

PartitionInfo info_of(host::Store& store, const stream::Partition& one) {
  const std::uint64_t now_ms = store.wall_ms();
  const std::uint64_t oldest_ms =
      one.messages() == 0
          ? now_ms
          : std::max(one.front().stamp_ms, one.log().chunk_from(one.first()).first_ms);
  const stream::Header& header = one.header();
  const std::uint64_t leap = one.log().end() > header.gap_to ? header.gap_to - header.gap_from : 0;
  return {
      one.index(),           store.node(),         one.first(),
      one.log().end(),       one.bytes(),          (now_ms - std::min(now_ms, oldest_ms)) / 1000,
      one.header().refused,  one.header().dropped, one.log().end() - one.first() - one.messages(),
      one.log().end() - leap};
}

/// Returns the stream with only this partition.
StreamInfo describe_partition(host::Store& store, const std::string& tenant,
                              const stream::Partition& one) {
  const stream::Settings& settings = one.declaration().settings;
  return {tenant,
          one.stream(),
          settings.filter,
          settings.limits.max_bytes,
          settings.limits.max_age_s,
          settings.limits.replay_rate,
          settings.partitions,
          settings.key_levels,
          {info_of(store, one)}};
}

}  // namespace

Part part(host::Store& store, const ListStreams& question, const std::string& resume) {
  Streams found;
  std::string next =
      each_partition(store, resume, kLedAtOnce, [&](const auto& tenant, const auto& one) {
        const bool is_asked =
            (question.tenant.empty() || tenant == question.tenant) &&
            one.stream().starts_with(question.prefix) &&
            std::tie(tenant, one.stream()) > std::tie(question.after_tenant, question.after);
        if (is_asked) found.streams.push_back(describe_partition(store, tenant, one));
      });
  return {std::move(found), std::move(next)};
}

Part holding_streams(host::Store& store, const ShowUsage& question, const std::string& resume) {
  RoomUsage found;
  std::string next =
      each_partition(store, resume, kLedAtOnce, [&](const auto& tenant, const auto& one) {
        if (!question.includes(tenant) || one.messages() == 0) return;
        // Its own limit does not count, because a full partition is the normal state.
        found.holders.push_back({"stream", tenant, one.stream() + "/" + std::to_string(one.index()),
                                 one.messages(), one.bytes()});
      });
  return {std::move(found), std::move(next)};
}

std::vector<StreamInfo> report_streams(host::Store& store, std::size_t most) {
  std::map<std::pair<std::string_view, std::string_view>, StreamInfo> first;
  each_partition(store, {}, SIZE_MAX, [&](const auto& tenant, const auto& one) {
    const std::pair<std::string_view, std::string_view> name(tenant, one.stream());
    if (first.size() == most && name > first.rbegin()->first) return;
    std::vector<PartitionInfo>& parts = first[name].parts;
    parts.empty() ? void(first[name] = describe_partition(store, tenant, one))
                  : parts.push_back(info_of(store, one));
    if (first.size() > most) first.erase(std::prev(first.end()));
  });
  std::vector<StreamInfo> all;
  for (auto& [name, one] : first) all.emplace_back(std::move(one)).filter = {};
  unite(all, kNoLimit);
  return all;
}

}  // namespace skald::admin
