#include "config/options.h"

namespace skald::config {

Options::Options() = default;
Options::Options(const Options&) = default;
Options::Options(Options&&) noexcept = default;
Options& Options::operator=(const Options&) = default;
Options& Options::operator=(Options&&) noexcept = default;
Options::~Options() = default;
bool Options::operator==(const Options&) const = default;

}  // namespace skald::config
