#include "remote.h"

#include <utility>

#include "http/bound.h"
#include "registry/node_settings.h"
#include "registry/transport.h"
#include "swarm/bind.h"
#include "workers.h"

namespace swarm::images {

Remote::Remote(Runtime& runtime, const StoreOptions& options, std::string authorities)
    : options_(options), loop_(runtime.NewLoop("images-registry", LoopKind::kShared)) {
  // Extra connections keep layer downloads from holding up the resolution of tags.
  const std::size_t connections = 8 + options.parallel_downloads;
  const auto on_loop = [loop = std::weak_ptr(loop_)](auto done) {
    return Bind(loop, loop, std::move(done));
  };
  authorities += registry::AuthoritiesOf(options.registries);
  client_ = std::make_unique<registry::Client>(
      http::Bound(
          registry::MakeTransport(runtime, options.timeout, std::move(authorities), connections),
          on_loop),
      runtime.clock(),
      registry::WithNodeSettings({options.plain_http, options.mirrors}, options.registries,
                                 on_loop));
}

Remote::~Remote() { loop_->Stop(); }

template <class T, class Ask>
T Remote::AskClient(const std::stop_token& stop, Ask ask) {
  if (stop.stop_requested()) return Stopped();
  const auto outcome = std::make_shared<Outcome<T>>();
  loop_->Post([outcome, ask = std::move(ask)] {
    ask([outcome](T answer) { outcome->Set(std::move(answer)); });
  });
  return outcome->Wait(stop);
}

template <class T, class Ask>
Result<T> Remote::AskPeers(const std::stop_token& stop, Ask ask) {
  if (stop.stop_requested()) return Stopped();
  if (options_.peers == nullptr) return Status(Code::kNotFound, "no other node has it");
  const auto outcome = std::make_shared<Outcome<Result<T>>>();
  const auto timer = loop_->After(options_.timeout, [outcome] {
    outcome->Set(Status(Code::kDeadlineExceeded, "the other nodes did not answer in time"));
  });
  // Peers may destroy the callback without calling it. End the wait in that case too.
  std::shared_ptr<void> dropped(nullptr, [outcome](void*) {
    outcome->Set(Status(Code::kUnavailable, "the other nodes cannot be reached"));
  });
  ask([outcome, dropped = std::move(dropped)](Result<T> answer) {
    outcome->Set(std::move(answer));
  });
  return outcome->Wait(stop);
}

Result<std::string> Remote::Resolve(const registry::Reference& image, const registry::Login& login,
                                    const std::stop_token& stop) {
  const auto pinned = AskClient<Result<registry::Pinned>>(stop, [this, image, login](auto done) {
    client_->Resolve(image, login, {}, std::move(done));
  });
  if (!pinned.ok()) return pinned.status();
  return pinned->digest;
}

Status Remote::Fetch(const registry::Reference& image, const registry::Login& login,
                     const registry::Download& download, const std::stop_token& stop) {
  return AskClient<Status>(stop, [this, image, login, download](auto done) {
    client_->Fetch(image, login, download, std::move(done));
  });
}

Result<Duration> Remote::RetryAfter(const std::string& registry, const registry::Login& login,
                                    const std::stop_token& stop) {
  return AskClient<Result<Duration>>(stop, [this, registry, login](const auto& done) {
    done(client_->RetryAfter(registry, login));
  });
}

Result<PeerImage> Remote::ResolveAtPeers(const Peers::Request& request,
                                         const std::stop_token& stop) {
  auto answer = AskPeers<PeerImage>(
      stop, [&](auto done) { options_.peers->Resolve(request, std::move(done)); });
  if (answer.ok() && !registry::IsDigest(answer->digest))
    return Status(Code::kDataLoss, "another node named no digest");
  return answer;
}

Result<std::string> Remote::ReadFromPeers(const Peers::Request& request, const std::string& digest,
                                          std::uint64_t offset, const std::stop_token& stop) {
  return AskPeers<std::string>(
      stop, [&](auto done) { options_.peers->Read(request, digest, offset, std::move(done)); });
}

Status Remote::Wait(Duration delay, const std::stop_token& stop) {
  const auto outcome = std::make_shared<Outcome<Status>>();
  const auto timer = loop_->After(delay, [outcome] { outcome->Set(Status::Ok()); });
  return outcome->Wait(stop);
}

}  // namespace swarm::images
