#include "mqtt/connectors/sink/metric_reader.h"

#include "config/keys.h"
#include "mqtt/connectors/sink/sparkplug_json.h"
#include "mqtt/connectors/sink/times.h"

namespace skald::sink {
namespace {

std::uint64_t plausible_ms(std::uint64_t time_ms) {
  const Value value{.kind = Value::Kind::real, .real = static_cast<double>(time_ms)};
  return time_ms >= kEarliestTimeMs && read_time_us(value) ? time_ms : 0;
}

/// The metric as it describes itself. The name stays empty if it has none.
MetricNames::Entry own_entry(const ProtoFields& metric, const std::string& prefix) {
  MetricNames::Entry entry{std::string(metric.text(MetricTag::name)),
                           static_cast<std::uint32_t>(prefix.size())};
  if (!entry.name.empty()) entry.name.insert(0, prefix);
  if (const auto* alias = metric.find(MetricTag::alias)) entry.alias = alias->bits;
  entry.type = static_cast<std::uint32_t>(metric.number(MetricTag::type));
  return entry;
}

bool defines_template(const ProtoFields& metric) {
  constexpr std::uint32_t kIsDefinition = 5;
  return ProtoFields(metric.text(MetricTag::instance)).number(kIsDefinition) != 0;
}

/// These belong to the protocol, and measure nothing.
bool is_control_metric(std::string_view name) {
  return name == "bdSeq" || name.starts_with("Node Control/") ||
         name.starts_with("Device Control/");
}

/// The property `Quality` is 0 (bad), 192 (good) or 500 (stale).
bool has_bad_quality(const ProtoFields& metric) {
  constexpr std::uint32_t kKeys = 1, kValues = 2, kInt = 3, kLong = 4, kGood = 192;
  const ProtoFields set(metric.text(MetricTag::properties));
  const std::vector<std::string_view> keys = set.repeated(kKeys), values = set.repeated(kValues);
  const auto at = static_cast<std::size_t>(std::ranges::find(keys, "Quality") - keys.begin());
  if (at >= std::min(keys.size(), values.size())) return false;
  const ProtoFields value(values[at]);
  const auto* const code = value.find(kInt) != nullptr ? value.find(kInt) : value.find(kLong);
  return code != nullptr && code->bits != kGood;
}

/// True if the metric has no value, or one in a field that this type uses. Senders disagree about
/// the field of an integer.
bool fits_type(const ProtoFields& metric, const DataType& type) {
  const std::string_view name = type.name;
  const std::uint32_t wanted = type.is_array || name == "Bytes" || name == "File"
                                   ? MetricTag::bytes_value
                               : type.bytes != 0    ? MetricTag::long_value
                               : name == "Float"    ? MetricTag::float_value
                               : name == "Double"   ? MetricTag::double_value
                               : name == "Boolean"  ? MetricTag::boolean_value
                               : name == "DataSet"  ? MetricTag::data_set
                               : name == "Template" ? MetricTag::instance
                                                    : MetricTag::string_value;
  for (std::uint32_t tag = MetricTag::int_value; tag <= MetricTag::instance; ++tag) {
    if (metric.find(tag) != nullptr &&
        std::max<std::uint32_t>(tag, MetricTag::long_value) != wanted)
      return false;
  }
  return true;
}

}  // namespace

std::uint64_t MetricReader::time_ms() const {
  return plausible_ms(fields_.number(PayloadTag::timestamp));
}

Status MetricReader::count(const MetricNames::Entry& entry) {
  if (entry.name.size() > kMaxNameBytes)
    return Error{"the name of a metric has over " + std::to_string(kMaxNameBytes) + " bytes"};
  if ((names_bytes_ += entry.bytes()) > kMaxNamesBytes) return Error{"it has too many metrics"};
  return {};
}

// -- a birth

MetricNames MetricReader::names() {
  names_bytes_ = 0;
  std::vector<MetricNames::Entry> entries;
  return add_names(fields_, "", entries) ? MetricNames(std::move(entries)) : MetricNames();
}

/// A template has its members under the same tag as a payload has its metrics.
Status MetricReader::add_names(const ProtoFields& parent, const std::string& prefix,
                               std::vector<MetricNames::Entry>& to) {
  for (const std::string_view bytes : parent.repeated(PayloadTag::metrics)) {
    const ProtoFields metric(bytes);
    const MetricNames::Entry entry = own_entry(metric, prefix);
    SKALD_RETURN_IF_ERROR(count(entry));
    if (entry.name.empty() || entry.type == 0 || defines_template(metric)) continue;
    to.push_back(entry);
    const ProtoFields instance(metric.text(MetricTag::instance));
    SKALD_RETURN_IF_ERROR(add_names(instance, entry.name + "/", to));
  }
  return {};
}

// -- readings

Status MetricReader::read(const MetricNames* birth,
                          const std::function<Status(const Metric&)>& visit) {
  SKALD_RETURN_IF_ERROR(plain_);
  birth_ = birth;
  visit_ = &visit;
  names_bytes_ = 0;
  return read_members(fields_, {.time_ms = time_ms()});
}

Result<MetricNames::Entry> MetricReader::identify(const ProtoFields& metric,
                                                  const std::string& prefix) {
  MetricNames::Entry own = own_entry(metric, prefix);
  if ((!own.name.empty() && own.type != 0) || is_control_metric(own.name)) return own;
  if (own.name.empty() && !own.alias) return Error{"a metric has neither a name nor an alias"};
  const MetricNames::Entry* known = nullptr;
  if (birth_ != nullptr)
    known = own.name.empty() ? birth_->find(prefix, *own.alias) : birth_->find(own.name);
  // A value of another type shows that a later birth was lost.
  if (known != nullptr &&
      (own.type == 0 ? fits_type(metric, data_type(known->type)) : own.type == known->type))
    return *known;
  lacks_birth_ = true;
  const std::string which = own.name.empty() ? "the alias " + std::to_string(*own.alias)
                                             : "the metric " + config::quoted(own.name);
  return Error{birth_ == nullptr  ? which + " needs the birth that came before it"
               : known == nullptr ? "the last birth lacks " + which + ", or has it twice"
                                  : "the last birth has another type for " + which};
}

Status MetricReader::read_members(const ProtoFields& fields, const Parent& parent) {
  for (const std::string_view bytes : fields.repeated(PayloadTag::metrics)) {
    SKALD_RETURN_IF_ERROR(read_metric(ProtoFields(bytes), parent));
  }
  return {};
}

Status MetricReader::read_metric(const ProtoFields& metric, Parent parent) {
  if (defines_template(metric)) return {};
  const Result<MetricNames::Entry> entry = identify(metric, parent.prefix);
  SKALD_RETURN_IF_ERROR(entry);
  SKALD_RETURN_IF_ERROR(count(*entry));
  if (is_control_metric(entry->name)) return {};
  if (entry->type >= std::size(kDataTypes))
    return Error{"the metric " + config::quoted(entry->name) + " has an unknown type"};
  if (const std::uint64_t own_ms = plausible_ms(metric.number(MetricTag::timestamp))) {
    parent.time_ms = own_ms;
    parent.has_own_time = true;
  }
  parent.is_historical |= metric.number(MetricTag::is_historical) != 0;
  parent.is_transient |= metric.number(MetricTag::is_transient) != 0;
  parent.is_bad |= has_bad_quality(metric);
  if (const auto* instance = metric.find(MetricTag::instance)) {
    parent.prefix = entry->name + "/";
    return read_members(ProtoFields(instance->bytes), parent);
  }
  if (parent.is_bad || (parent.is_historical && !parent.has_own_time)) {
    ++bad_metrics_;
    return {};
  }
  const DataType& type = data_type(entry->type);
  if (metric.number(MetricTag::is_null) == 0 && !fits_type(metric, type))
    return Error{"the value of " + config::quoted(entry->name) + " does not fit its type"};
  const Result<std::string> json = metric_value_json(metric, type);
  SKALD_RETURN_IF_ERROR(json);
  return (*visit_)(
      {entry->name, type, *json, parent.time_ms, parent.is_historical, parent.is_transient});
}

}  // namespace skald::sink
