#include "mqtt/access/auth/answer_memory.h"

namespace skald::auth {

void AnswerMemory::set_period(std::uint64_t keep_ms) {
  keep_ms_ = keep_ms;
  pool_.clear();
}

void AnswerMemory::add(std::string_view where, std::string_view question, long status,
                       const std::string& body, std::uint64_t now_ms, std::string_view tenant,
                       std::string_view source) {
  if (keep_ms_ == 0) return;
  pool_.put(digests_.digest({where, question}), {tenant, source}, {status, body, now_ms + keep_ms_},
            kEntryBytes + source.size() + body.size());
}

const RememberedAnswer* AnswerMemory::find(std::string_view where, std::string_view question,
                                           std::uint64_t now_ms) const {
  if (keep_ms_ == 0) return nullptr;
  const RememberedAnswer* const found = pool_.find(digests_.digest({where, question}));
  return found != nullptr && now_ms < found->until_ms ? found : nullptr;
}

}  // namespace skald::auth
