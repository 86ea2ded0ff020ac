#include "tests/sim/nodes/mqtt_socket.h"

#include <algorithm>
#include <utility>

namespace skald::sim {

MqttSocket::MqttSocket(Around around, broker::Broker& broker, MqttClientEnd& client, Random random)
    : around_(std::move(around)),
      client_(&client),
      random_(random),
      connection_(broker.host(), *this, [&] {
        broker::Peer peer = client.peer();
        peer.number = around_.number;
        return peer;
      }()) {
  around_.input([this](broker::Broker& of) { of.add(connection_); });
}

/// Schedules `what`. It is skipped if this socket has been destroyed by then.
void MqttSocket::after(Micros delay, std::function<void()> what) {
  around_.scheduler.after(delay, [alive = std::weak_ptr<int>(alive_), what = std::move(what)] {
    if (!alive.expired()) what();
  });
}

// -- from the client to the broker

void MqttSocket::client_writes(std::string bytes) {
  if (client_ == nullptr) return;
  sent_.insert(sent_.end(), bytes.begin(), bytes.end());
  read_later();
}

void MqttSocket::client_closes(bool abort) {
  if (client_ == nullptr) return;
  closed_ = true;
  aborted_ = abort;
  client_ = nullptr;
  if (abort) sent_.resize(sent_.size() - random_.below(sent_.size() + 1));
  written_.clear();
  if (ended_) return around_.gone();
  read_later();
  if (std::exchange(awaits_room_, false)) {
    after(0, [this] {
      if (ended_) return;
      around_.input([this](broker::Broker&) { connection_.writable(); });
    });
  }
}

void MqttSocket::watch(bool reading) {
  watched_ = reading;
  if (reading) read_later();
}

void MqttSocket::read_later() {
  if (ended_ || !watched_ || read_comes_ || (sent_.empty() && !closed_)) return;
  read_comes_ = true;
  read_after(random_.below(around_.delay + 1));
}

void MqttSocket::read_after(Micros delay) {
  after(delay, [this] {
    if (ended_) return;
    around_.input([this](broker::Broker&) {
      read_comes_ = false;
      if (!ended_ && watched_) read();
      read_later();
    });
  });
}

void MqttSocket::read() {
  if (sent_.empty()) {
    if (!closed_) return;
    closed_ = false;  // report the close only once
    if (aborted_) {
      connection_.failed();
    } else {
      connection_.ended();
    }
    return;
  }
  const broker::Connection::Space space = connection_.space();
  const std::size_t n = std::min({space.size, sent_.size(), std::size_t{1} + random_.below(2000)});
  const auto end = sent_.begin() + static_cast<std::ptrdiff_t>(n);
  std::copy(sent_.begin(), end, space.at);
  sent_.erase(sent_.begin(), end);
  connection_.received(n);
}

// -- from the broker to the client

broker::ClientTransport::Written MqttSocket::write(const session::Output::Piece* pieces,
                                                   std::size_t count) {
  Written written;
  // The client has closed. As in TCP, writes seem to succeed until its reset arrives, and then
  // fail.
  if (client_ == nullptr) {
    if (reset_) return {.broken = true};
    for (std::size_t i = 0; i < count; ++i) written.size += pieces[i].size;
    after(random_.below(around_.delay + 1), [this] { reset_ = true; });
    return written;
  }
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t room = around_.buffer - std::min(around_.buffer, written_.size());
    const std::size_t n = std::min(room, pieces[i].size);
    written_.append(pieces[i].data, n);
    written.size += n;
    if (n < pieces[i].size) {
      written.full = true;
      break;
    }
  }
  deliver_later();
  return written;
}

void MqttSocket::client_reads(bool reading) {
  reads_ = reading;
  deliver_later();
}

void MqttSocket::deliver_later() {
  if (delivery_comes_ || !reads_ || client_ == nullptr || (written_.empty() && !output_ended_)) {
    return;
  }
  delivery_comes_ = true;
  after(random_.below(around_.delay + 1), [this] {
    delivery_comes_ = false;
    deliver();
  });
}

void MqttSocket::deliver() {
  if (client_ == nullptr || !reads_) return;
  if (!written_.empty()) {
    const std::size_t n = std::min(written_.size(), std::size_t{1} + random_.below(4000));
    const std::string bytes = written_.substr(0, n);
    written_.erase(0, n);
    if (std::exchange(awaits_room_, false) && !ended_) {
      around_.input([this](broker::Broker&) { connection_.writable(); });
    }
    client_->on_bytes(bytes);
  } else if (output_ended_) {
    std::exchange(client_, nullptr)->on_closed();
    closed_ = true;  // the client closes its side in response
    read_later();
    if (ended_) around_.gone();
    return;
  }
  deliver_later();
}

void MqttSocket::close_to_client() {
  output_ended_ = true;
  deliver_later();
}

void MqttSocket::end() {
  ended_ = true;
  if (client_ == nullptr) {
    around_.gone();
  } else {
    reads_ = true;  // otherwise the client would never see the close
    close_to_client();
  }
}

void MqttSocket::process_died(Random& random) {
  if (client_ == nullptr) return;
  const std::string last = written_.substr(0, random.below(written_.size() + 1));
  around_.scheduler.after(random.below(around_.delay + 1), [client = client_, last] {
    if (!last.empty()) client->on_bytes(last);
    client->on_closed();
  });
  client_ = nullptr;
}

}  // namespace skald::sim
