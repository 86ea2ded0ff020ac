#include "mqtt/access/auth/emqx_users.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "config/base/text.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/access/auth/json.h"
#include "mqtt/access/auth/stored_hash.h"
#include "mqtt/access/auth/stored_user.h"

namespace skald::auth {

namespace {

constexpr std::string_view kEmqxFields[] = {"user_id",  "password_hash", "salt",
                                            "password", "is_superuser",  "namespace"};
constexpr std::size_t kNamesInNote = 10;

/// Spreadsheets begin a CSV file with a byte order mark.
std::string_view without_bom(std::string_view text) {
  return text.substr(text.starts_with("\xef\xbb\xbf") ? 3 : 0);
}

bool is_json_list(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  if (first == text.npos || text[first] != '[') return false;
  const std::size_t second = text.find_first_not_of(" \t\r\n", first + 1);
  return second != text.npos && (text[second] == '{' || text[second] == ']');
}

/// Takes a field off the front of `line`, and leaves its comma. EMQX knows no quoting, but
/// databases and spreadsheets do (RFC 4180). So quotes count only if they enclose a whole field.
std::string take_csv_field(std::string_view& line) {
  line = trimmed(line);
  std::string field;
  for (std::size_t at = 1; line.starts_with('"') && at < line.size(); ++at) {
    if (line[at] == '"' && !line.substr(++at).starts_with('"')) {
      const std::string_view rest = trimmed(line.substr(at));
      if (!rest.empty() && rest.front() != ',') break;
      line = rest;
      return field;
    }
    field += line[at];
  }
  const std::string_view bare = line.substr(0, line.find(','));
  line.remove_prefix(bare.size());
  return std::string(trimmed(bare));
}

std::vector<std::string> take_csv_line(std::string_view& text) {
  std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(text.size(), line.size() + 1));
  for (std::vector<std::string> fields;; line.remove_prefix(1)) {
    fields.push_back(take_csv_field(line));
    if (line.empty()) return fields;
  }
}

class EmqxReader {
 public:
  explicit EmqxReader(const EmqxOptions& options) : options_(options) {}

  Result<EmqxUsers> read(std::string_view text) {
    if (const Status known = check_hash_algorithm(options_.algorithm); !known)
      return Error{"--algorithm is wrong: " + known.error().message};
    SKALD_RETURN_IF_ERROR(is_json_list(text) ? read_json(text) : read_csv(text));
    for (const auto& [what, names] : notes_) {
      std::string note = what + ":";
      for (std::size_t i = 0; i < std::min(names.size(), kNamesInNote); ++i)
        note.append(i == 0 ? " " : ", ").append(names[i]);
      if (names.size() > kNamesInNote)
        note += " and " + std::to_string(names.size() - kNamesInNote) + " more";
      made_.notes.push_back(std::move(note));
    }
    return std::move(made_);
  }

 private:
  using Fields = std::map<std::string, std::string>;

  static Error at(const char* unit, std::size_t number, const std::string& what) {
    return Error{std::string(unit) + " " + std::to_string(number) + ": " + what};
  }

  Status read_csv(std::string_view text) {
    const std::vector<std::string> names = take_csv_line(text);
    if (std::set(names.begin(), names.end()).size() != names.size())
      return at("line", 1, "a field is named twice");
    if (std::ranges::any_of(names, [](const auto& name) { return name.contains('\r'); }))
      return at("line", 1, "lines must end with LF or CR LF");
    for (std::size_t number = 2; !text.empty(); ++number) {
      const std::vector<std::string> values = take_csv_line(text);
      if (values.size() == 1 && values[0].empty()) continue;
      if (values.size() != names.size()) {
        return at("line", number,
                  "it does not have the " + std::to_string(names.size()) + " fields of the header");
      }
      Fields fields;
      for (std::size_t i = 0; i < names.size(); ++i) fields[names[i]] = values[i];
      if (const Status added = add(number, fields); !added)
        return at("line", number, added.error().message);
    }
    return {};
  }

  Status read_json(std::string_view text) {
    json_error_t error{};  // its text may quote a password
    const Json list(json_loadb(text.data(), text.size(), JSON_REJECT_DUPLICATES, &error));
    if (!list) return at("line", static_cast<std::size_t>(error.line), "it is not valid JSON");
    for (std::size_t i = 0; i < json_array_size(list.get()); ++i) {
      Fields fields;
      const char* name = nullptr;
      json_t* value = nullptr;
      json_object_foreach(json_array_get(list.get(), i), name, value) {
        fields[name] = text_of(value);
        if (name == std::string_view("is_superuser") && json_is_boolean(value)) {
          fields[name] = json_is_true(value) ? "true" : "false";
        } else if (!json_is_string(value) && !json_is_null(value) && is_known(name)) {
          return at("entry", i + 1, std::string(name) + " has the wrong type");
        }
      }
      if (const Status added = add(i + 1, fields); !added)
        return at("entry", i + 1, added.error().message);
    }
    return {};
  }

  static bool is_known(std::string_view field) {
    return std::ranges::count(kEmqxFields, field) > 0;
  }

  Status add(std::size_t number, Fields& fields) {
    EmqxUser user{.number = number, .login = fields["user_id"]};
    if (user.login.empty()) return Error{"user_id is missing"};
    if (const std::string& tenant = fields["namespace"]; !tenant.empty()) {
      if (!is_tenant_name(tenant)) return Error{"the namespace is not a valid name for a tenant"};
      user.login = tenant + "/" + user.login;
      notes_["a namespace is a tenant here, so clients must log in as"].push_back(user.login);
    } else if (claims_of_login(user.login).tenant) {
      notes_["LEFT OUT, because a slash in a name chooses a tenant"].push_back(user.login);
      return {};
    }
    if (!logins_.insert(spelled_out(user.login)).second) return Error{"this user is named twice"};
    SKALD_RETURN_IF_ERROR(take_superuser(lower_case(fields["is_superuser"]), user));
    SKALD_RETURN_IF_ERROR(take_password(fields, user));
    if (user.line().empty()) return Error{"the name or the roles are not UTF-8"};
    for (const auto& [name, value] : fields) {
      if (!is_known(name)) notes_["the field " + name + " is ignored for"].push_back(user.login);
    }
    made_.users.push_back(std::move(user));
    return {};
  }

  Status take_superuser(const std::string& flag, EmqxUser& user) {
    if (flag.empty() || flag == "false" || flag == "0") return {};
    if (flag != "true" && flag != "1") return Error{"is_superuser must be true or false"};
    user.roles = options_.superuser_roles;
    const std::string note =
        user.roles.empty()
            ? "superusers become ordinary users, unless you add `--superuser-roles all`"
            : "superusers get the roles " + user.roles;
    notes_[note].push_back(user.login);
    return {};
  }

  Status take_password(Fields& fields, EmqxUser& user) {
    const std::string& hash = fields["password_hash"];
    user.password = fields["password"];
    if (hash.empty() == user.password.empty())
      return Error{"a user needs either password_hash or password"};
    if (hash.empty()) {
      if (options_.algorithm.empty() || options_.algorithm == "plain") return {};
      return Error{"the password is in clear, so --algorithm has no use"};
    }
    if (options_.algorithm == "plain") {
      user.password = plain_password(hash, fields["salt"]);
      return user.password.empty() ? Error{"the password is empty"} : Status();
    }
    const Result<PasswordHash> read = read_stored_hash(hash, fields["salt"], options_.algorithm);
    SKALD_RETURN_IF_ERROR(read);
    user.hash = read->text();
    if (read->kind() == PasswordHash::Kind::salted) {
      const std::string_view format = pieces_of(user.hash, '$').front();
      notes_["hashes are taken as " + std::string(format.substr(format.find('-') + 1)) +
             " (PBKDF2 looks the same, and needs --algorithm) for"]
          .push_back(user.login);
    }
    return {};
  }

  const EmqxOptions& options_;
  std::set<std::string> logins_;
  std::map<std::string, std::vector<std::string>> notes_;  // the users that each note is about
  EmqxUsers made_;
};

}  // namespace

std::string EmqxUser::line() const {
  const Json user(
      json_pack("{s:s%,s:s}", "name", login.data(), login.size(), "hash", hash.c_str()));
  if (!user) return {};
  if (!roles.empty() && json_object_set_new(user.get(), "roles", json_string(roles.c_str())) != 0)
    return {};
  const std::unique_ptr<char, decltype(&std::free)> text(json_dumps(user.get(), JSON_COMPACT),
                                                         &std::free);
  return text ? text.get() : "";
}

bool is_emqx_file(std::string_view text) {
  text = without_bom(text);
  if (is_json_list(text)) return true;
  const std::vector<std::string> names = take_csv_line(text);
  return names.size() > 1 && std::ranges::count(names, std::string_view("user_id")) > 0;
}

Result<EmqxUsers> read_emqx_users(std::string_view text, const EmqxOptions& options) {
  return EmqxReader(options).read(without_bom(text));
}

}  // namespace skald::auth
