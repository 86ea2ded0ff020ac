// Translates one Mosquitto listener into a `[[listener]]` table, or explains why it cannot be
// imported.
//
// Pure.
#pragma once

#include <string>
#include <vector>

#include "config/mosquitto/broker.h"
#include "config/mosquitto/logins.h"
#include "config/mosquitto/result.h"
#include "config/mosquitto/translate.h"

namespace skald::config::mosquitto {

struct NewListener {
  std::string name;  // as shown in the import report: "listener 1883"
  Table table{"[[listener]]"};
  std::vector<Row> rows;
  bool left_out = false;  // true if the listener cannot be imported; `rows` says why
};

NewListener translate_listener(const OldBroker& broker, const OldListener& listener,
                               const OldLogins& logins, const Request& request);

}  // namespace skald::config::mosquitto
