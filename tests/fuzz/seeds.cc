// Writes the seed corpora of the fuzz targets, one folder per target.
// Usage: fuzz_seeds FOLDER
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

#include "config/base/random.h"
#include "config/base/release.h"
#include "mqtt/state/dist/codec.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/peer_messages.h"
#include "mqtt/state/queue/dead_letter.h"
#include "mqtt/state/stream/records.h"
#include "tests/mqtt/protocol/codec/golden.h"
#include "tests/mqtt/state/queue/examples.h"

namespace skald::fuzz {
namespace {

/// Writes the seeds of one fuzz target into its folder, as numbered files.
class Corpus {
 public:
  Corpus(const std::filesystem::path& root, const char* target) : folder_(root / target) {
    std::filesystem::create_directories(folder_);
  }
  void add(const std::string& bytes) {
    std::ofstream(folder_ / std::to_string(count_++), std::ios::binary) << bytes;
  }

 private:
  std::filesystem::path folder_;
  int count_ = 0;
};

char first_byte(const codec::GoldenCase& golden) {
  int byte = golden.version == codec::Version::v31    ? 0
             : golden.version == codec::Version::v311 ? 1
                                                      : 2;
  if (golden.side == codec::Side::server) byte |= 4;
  return static_cast<char>(byte);
}

/// Writes one seed for each golden frame. The fuzzer combines them into streams by itself.
void write_decoder_and_utf8(const std::filesystem::path& root) {
  Corpus decoder(root, "decoder");
  Corpus utf8(root, "utf8");
  for (const codec::GoldenFile& file : codec::load_golden_files()) {
    for (const codec::GoldenCase& golden : file.cases) {
      if (golden.bytes.size() > 2000) continue;
      decoder.add(first_byte(golden) + golden.bytes);
      utf8.add(golden.bytes.substr(golden.bytes.size() / 3));
    }
  }
  utf8.add("a/b/c/long/topic/name/of/ascii");
  utf8.add("\xEF\xBB\xBF/\xC3\xA9/\xE6\xB8\xA9/\xF0\x9F\x8C\xA1");
}

void write_filter(const std::filesystem::path& root) {
  Corpus filter(root, "filter");
  filter.add("+a/+\n+a/b\n+#\n!\na/b\n-a/+\na/b\n$SYS/x\n-#\na");
  filter.add("+$share/g/a/#\n+$share//a\n+$share/g\n+$oshare/g/a\n+$queue/g\na\na/b/c");
  filter.add("++/+\n+/+\n+//\n+$SYS/#\n/a\n//\n$SYS/a\n+a#\n+a/#/b\n+b+");
}

void write_queue(const std::filesystem::path& root) {
  Corpus corpus(root, "queue");
  const auto add_bytes = [&corpus](const std::string& bytes) { corpus.add('\1' + bytes); };
  const inbox::Name name{"t", "c"};
  std::string script(1, '\0');
  queue::Replica replica;
  for (const queue::Operation& operation : queue::every_operation()) {
    corpus.add(script += queue::encoded(operation, 1));
    add_bytes(inbox::encode_command({{}, {inbox::QueueCall{name, operation}}}, 1));
    replica.command([&](queue::Step& step) {
      add_bytes(queue::encoded(replica.apply(step, "$share/g/a", operation), 1));
    });
    for (const range::Write& write : replica.writes) add_bytes(write.value);
    for (const auto& [prefix, consumer, from] : replica.claimed) {
      inbox::PeerBatch batch;
      batch.claims = {replica.blocks().claims(*replica.machine.find(prefix), consumer, from)};
      add_bytes(queue::encoded(batch.claims[0], 1));
      add_bytes(inbox::encode_peer_message(batch, 1));
    }
  }
  const auto message = mqtt::Publication::make({}, "t", "a", "", "x");
  add_bytes(
      inbox::encode_command({{}, {inbox::HandOver{name, "$share/g/a", 1, {}, 2, 1, message}}}, 1));
  add_bytes(inbox::encode_peer_message(inbox::ClaimsQuestion{name, {}, 1}, 1));
  add_bytes(queue::as_dead_letter("\1\1", "jobs"));
  add_bytes(dist::encode_command(
      dist::ChangeRoutes{{{.route = {"t", "a", dist::QueueReceiver{"$share/g/a"}}}}}, 1));
}

/// Any bytes are a script. Without seeds, the fuzzer would long stay with those of a few bytes.
void write_session(const std::filesystem::path& root) {
  Corpus corpus(root, "session");
  Random random(1);
  for (std::size_t size = 20; size <= 600; size += 20) {
    std::string script(size, '\0');
    for (char& byte : script) byte = static_cast<char>(random.below(256));
    corpus.add(script);
  }
}

void write_stream(const std::filesystem::path& root) {
  Corpus corpus(root, "stream");
  for (const char* text : {"$stream/s", "$replay/s/24h/s/+/a", "$replay/s/2026-01-31T12:00:00Z/#"})
    corpus.add(text);
  corpus.add(stream::kFormat.encode(kRelease.level, stream::Fetch{1, "s/1", {}, 500}));
  corpus.add(
      stream::kFormat.encode(kRelease.level, stream::Fetched{stream::Fetched::Result::done}));
}

void write_rights(const std::filesystem::path& root) {
  using namespace std::string_literals;
  Corpus rights(root, "rights");
  rights.add(
      "topic read a/#\nuser u\ntopic deny a/b\npattern write %c/%u/#\n\0u\0c\0a/b\0a/+\0c/u/x"s);
  rights.add("pattern readwrite d/%c/+\npattern deny d/%u/#\n\0+\0x/y\0d/x/y\0d/+/z\0d/#"s);
  rights.add("pattern %u\ntopic #\ntopic deny $SYS/#\n\0$SYS\0c\0$SYS\0$SYS/a\0#\0+/a"s);
  rights.add("name:$6$c2FsdA==$aGFzaA==\n# comment\nt/n:$7$101$c2FsdA==$aGFzaA==\n"s);
  const std::string hex(64, 'a');
  for (const char* start :
       {"", "scrypt:16:8:1$s$", "pbkdf2:sha1:9$s$", "{pbkdf2}", "pbkdf2_sha1$9$s$",
        "{scrypt}$40801$c2FsdA==$", "PBKDF2$sha512$9$c2FsdA==$", "AQAAAAIAAYagAAAAEAAA",
        "argon2$argon2i$v=19$m=8,t=1,p=1$c2FsdHNhbHQ$"})
    rights.add(start + hex + "\0salt\0pbkdf2:sha:9"s);
  for (const char* start :
       {"$5$rounds=1000$salt$", "$y$j9T$salt$", "bcrypt_sha256$$2b$04$saltsaltsa"})
    rights.add(start + std::string(43, '.'));
}

void write_proxy(const std::filesystem::path& root) {
  using namespace std::string_literals;
  Corpus proxy(root, "proxy");
  proxy.add("PROXY TCP4 192.0.2.7 10.0.0.1 56789 1883\r\n");
  proxy.add("PROXY TCP6 2001:db8::1 ::1 56789 1883\r\n\x10");
  proxy.add("PROXY UNKNOWN\r\n");
  const std::string start = "\r\n\r\n\0\r\nQUIT\n"s;
  proxy.add(start + "\x20\0\0\0"s);
  proxy.add(start + "\x21\x11\0\x0c\xc0\0\2\7\n\0\0\1\xdd\xd5\7["s);
  proxy.add(start + "\x21\x21\0\x24"s + std::string(36, '\x20'));
  proxy.add(start + "\x21\x11\0\x13\xc0\0\2\7\n\0\0\1\xdd\xd5\7[\3\0\4abcd"s);
}

void write_sink(const std::filesystem::path& root) {
  using namespace std::string_literals;
  Corpus sink(root, "sink");
  sink.add(R"({"a":[-1.5e+3,true,null],"b":"\ud83d\ude00\n"})");
  std::string properties;
  queue::put_user_property(properties, "$sink", std::string(36, '0') + " 17 1 0");
  for (const char* name : {"$client", "$user", "own"})
    queue::put_user_property(properties, name, "x");
  std::string body = "\0\1t\0\1"s;
  put_bytes(body, properties);
  sink.add(body + "payload");
}

void write_payload(const std::filesystem::path& root) {
  using namespace std::string_literals;
  Corpus payload(root, "payload");
  // Sparkplug B: a metric, and its alias
  payload.add(
      "\x12\x0e\x0a\x04\x63\x6f\x6c\x64\x10\x07\x20\x02\x50\xfc\xff\x03\x12\x06\x10\x07\x50\xfb"
      "\xff\x03"s);
  // a template
  payload.add("\x12\x12\x0a\x01\x74\x20\x13\x92\x01\x0a\x12\x08\x0a\x02\x6f\x6e\x20\x0b\x70\x01"s);
  // compressed
  payload.add(
      "\x22\x12\x53\x50\x42\x56\x31\x2e\x30\x5f\x43\x4f\x4d\x50\x52\x45\x53\x53\x45\x44\x2a\x24"
      "\x78\x9c\xe3\xf8\xbd\x6e\xd2\xdf\x35\x26\x42\xa2\x5c\xcc\xf9\x99\x39\x12\x10\x9e\x02\xa7"
      "\x05\x43\x6a\x5a\xda\x2a\x47\x09\x46\x00\xe2\xfe\x0c\x5f"s);
  // CBOR
  payload.add(
      "\xbf\x61\x61\xc4\x82\x21\x19\x6a\xb3\x21\x9f\xf9\x3e\x00\xc1\x1a\x51\x4b\x67\xb0\xff\xff"s);
  // a.B of example_types.h
  payload.add(
      "\x08\x01\x12\x04\x66\x66\xaa\x41\x2a\x02\x08\x01\x32\x09\x0a\x07\x0a\x01\x62\x12\x02\x20"
      "\x00"s);
  // a descriptor set
  payload.add(
      "\x0a\x13\x0a\x01\x61\x22\x0e\x0a\x01\x42\x12\x09\x0a\x01\x78\x18\x01\x20\x01\x28\x05"s);
}

/// The seed frames use a WebSocket mask of zeros, so that their payload stays readable.
void write_websocket(const std::filesystem::path& root) {
  using namespace std::string_literals;
  Corpus websocket(root, "websocket");
  const std::string mask(4, '\0');
  const std::string whole = "\x82\x85"s + mask + "hello";
  for (const char cut : {'\1', '\3', '\x0b'}) {
    const std::string first(1, cut);
    websocket.add(first + whole + whole);
    websocket.add(first + "\x02\x82"s + mask + "he\x89\x81"s + mask + "p\x80\x83"s + mask + "llo");
    websocket.add(first + "\x82\xfe\0\x80"s + mask + std::string(128, 'x'));
    websocket.add(first + "\x82\xff\0\0\0\0\0\0\0\x80"s + mask + std::string(128, 'x'));
    websocket.add(first + whole + "\x88\x82"s + mask + "\3\xe8");
  }
  websocket.add(
      "\2GET /mqtt HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
      "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
      "Sec-WebSocket-Protocol: mqtt\r\nX-Forwarded-For: 192.0.2.7\r\n\r\n");
  Corpus client(root, "websocket_client");
  client.add("\3\x02\2he\x89\1p\x80\3llo\x88\2\3\xe8");
  client.add(
      "\2HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
      "Sec-WebSocket-Accept: x\r\nSec-WebSocket-Protocol: mqtt\r\n\r\n");
}

}  // namespace
}  // namespace skald::fuzz

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fprintf(stderr, "usage: fuzz_seeds FOLDER\n");
    return 2;
  }
  skald::fuzz::write_decoder_and_utf8(argv[1]);
  skald::fuzz::write_filter(argv[1]);
  skald::fuzz::write_queue(argv[1]);
  skald::fuzz::write_session(argv[1]);
  skald::fuzz::write_stream(argv[1]);
  skald::fuzz::write_rights(argv[1]);
  skald::fuzz::write_sink(argv[1]);
  skald::fuzz::write_payload(argv[1]);
  skald::fuzz::write_proxy(argv[1]);
  skald::fuzz::write_websocket(argv[1]);
  return 0;
}
