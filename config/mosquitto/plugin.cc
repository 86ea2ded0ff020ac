#include "config/mosquitto/plugin.h"

#include <string_view>

#include "config/base/text.h"

namespace skald::config::mosquitto {

Plugin plugin_of(const Line& line) {
  if (line.name != "plugin_load") return {.line = line, .path = line.word()};
  const std::string name = line.word();
  const std::string_view path = trimmed(std::string_view(line.rest).substr(name.size()));
  return {.line = line, .name = name, .path = std::string(path)};
}

std::optional<Line> older_option(const Plugin& plugin) {
  const std::string library = plugin.path.substr(plugin.path.rfind('/') + 1);
  if (library == "mosquitto_persist_sqlite.so") {
    return Line{plugin.line.place, plugin.line.file, "persistence", "true"};
  }
  for (const std::string name : {"password_file", "acl_file"}) {
    if (library != "mosquitto_" + name + ".so" || plugin.options.size() != 1) continue;
    const Line& file = plugin.options.front();
    if (file.name != "plugin_opt_" + name && file.name != "auth_opt_" + name) break;
    return Line{file.place, file.file, name, file.rest};
  }
  return std::nullopt;
}

}  // namespace skald::config::mosquitto
