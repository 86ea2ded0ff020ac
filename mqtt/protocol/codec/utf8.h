// Strict UTF-8, RFC 3629, for MQTT strings, topics and text payloads.
//
// Rejects overlong forms, surrogates U+D800..U+DFFF [MQTT-1.5.4-1], characters above U+10FFFF, and
// truncated or stray bytes. Accepts U+FEFF anywhere and never strips it [MQTT-1.5.4-3]. Also
// accepts control characters and non-characters: the specification only advises against them, and
// real devices send them. Checks ASCII eight bytes at a time.
#pragma once

#include <string_view>

namespace skald::codec {

/// True if `bytes` is well-formed UTF-8; U+0000 is allowed. Used for payloads whose format
/// indicator is 1.
bool is_utf8(std::string_view bytes);

/// True if `bytes` is a valid MQTT string: well-formed UTF-8 without U+0000 [MQTT-1.5.4-2].
bool is_mqtt_string(std::string_view bytes);

/// True if `bytes` is a valid MQTT string without the wildcards + and # [MQTT-3.3.2-2]. The empty
/// string is accepted.
bool is_topic_name(std::string_view bytes);

}  // namespace skald::codec
