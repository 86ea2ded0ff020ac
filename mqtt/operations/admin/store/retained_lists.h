// Lists retained messages for operators, in parts that take some milliseconds. It first finds the
// topics of the page, and then reads only their payloads.
//
// Owned by StoreQueries. The admin actor limits the number of open questions.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "kv/host/store.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/gathering.h"
#include "mqtt/operations/admin/operations/topics.h"

namespace skald::admin {

class RetainedLists {
 public:
  RetainedLists(const Node& node, host::Store& store) : node_(node), store_(store) {}

  /// The next part for the question with this number.
  Part answer(std::uint64_t number, const ListRetained& question);
  /// Forgets the questions that have timed out.
  void tick();

 private:
  struct List {
    retain::RetainWalk walk;
    std::uint64_t since_ms = 0;
    std::map<std::string_view, const retain::Entry*> page{};  // with one more, if there is one
    std::size_t read_bytes = 0;
    std::size_t long_bytes = 0;  // see end_page()
  };

  void search(List& list, const ListRetained& question);
  Retained take_rows(List& list);

  const Node& node_;
  host::Store& store_;
  std::map<std::uint64_t, List> lists_;
};

}  // namespace skald::admin
