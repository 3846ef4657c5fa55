#include "messenger.h"

#include <span>
#include <utility>

#include "messages.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

constexpr Duration kTellLimit = 10s;

}  // namespace

Nonce Messenger::NewNonce() {
  Nonce nonce;
  random_.Fill(std::as_writable_bytes(std::span(nonce)));
  return nonce;
}

Status Messenger::Open(Handlers handlers) {
  handlers_ = std::move(handlers);
  Transport::Handlers opened;
  // Ignore packets that are damaged or that no key decrypts, because anybody can send them.
  opened.packet = [this](const Endpoint& from, const std::string& packet) {
    const auto plain = OpenPacket(packet, keys_);
    if (!plain.ok()) return;
    Split(*plain, [&](std::string_view message) { handlers_.message(from, message); });
  };
  opened.frame = [this](const Endpoint& from, const std::string& frame,
                        Function<void(std::string)> answer) {
    const auto plain = OpenFrame(frame, keys_);
    if (!plain.ok() || plain->empty()) return;
    handlers_.question(from, *plain,
                       [this, answer = std::move(answer)](const std::string& message) mutable {
                         if (keys_.empty()) return;
                         auto sealed = Seal(message, keys_.front(), NewNonce());
                         if (sealed.ok()) answer(*std::move(sealed));
                       });
  };
  return transport_->Open(std::move(opened));
}

void Messenger::Send(const Endpoint& to, std::string_view message) {
  if (keys_.empty()) return;
  auto packet = SealPacket(message, keys_.front(), NewNonce());
  if (packet.ok()) transport_->Send(to, *std::move(packet));
}

void Messenger::Ask(const Endpoint& to, std::string_view message, bool awaits_answer,
                    Duration at_most, Function<void(Result<std::string>)> done) {
  const std::string key = keys_.empty() ? "" : keys_.front();
  auto frame = Seal(message, key, NewNonce());
  // If sealing failed, the empty frame makes the transport report an error, so `done` still runs
  // later.
  transport_->Ask(
      to, frame.ok() ? *std::move(frame) : std::string(), awaits_answer, at_most,
      [this, awaits_answer, done = std::move(done)](Result<std::string> answer) mutable {
        if (!answer.ok() || !awaits_answer) return done(std::move(answer));
        done(OpenFrame(*answer, keys_));
      });
}

void Messenger::Tell(const Endpoint& to, std::string_view gossip, Function<void(Status)> done) {
  Ask(to, EncodeStream(gossip), false, kTellLimit,
      [done = std::move(done)](const Result<std::string>& taken) mutable { done(taken.status()); });
}

}  // namespace swarm::gossip
