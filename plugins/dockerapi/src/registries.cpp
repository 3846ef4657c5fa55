#include "registries.h"

#include <chrono>
#include <future>
#include <utility>

#include "http/bound.h"
#include "swarm/bind.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kRemembered = std::chrono::seconds(30);
constexpr Duration kRegistryPatience = std::chrono::seconds(5);
constexpr std::size_t kMostRemembered = 1'000;

}  // namespace

Registries::Registries(Runtime& runtime, RegistryOptions options)
    : clock_(runtime.clock()), loop_(runtime.NewLoop("registries", LoopKind::kShared)) {
  auto transport = http::MakeTransport(runtime, {.name = "registries",
                                                 .authorities = std::move(options.authorities),
                                                 .timeout = kRegistryPatience});
  client_ = std::make_unique<registry::Client>(
      http::Bound(
          std::move(transport),
          [loop = std::weak_ptr(loop_)](auto done) { return Bind(loop, loop, std::move(done)); }),
      clock_, std::move(options.client));
}

Registries::~Registries() { loop_->Stop(); }

void Registries::Close() {
  loop_->Post([this] { client_.reset(); });
}

template <class T>
Result<T> Registries::Wait(std::function<void(std::function<void(Result<T>)> done)> ask) {
  auto promise = std::make_shared<std::promise<Result<T>>>();
  auto answer = promise->get_future();
  loop_->Post([this, promise = std::move(promise), ask = std::move(ask)] {
    if (client_) ask([promise](Result<T> result) { promise->set_value(std::move(result)); });
  });
  try {
    return answer.get();
  } catch (const std::future_error&) {
    return Status(Code::kUnavailable, "this manager is stopping");
  }
}

Result<std::string> Registries::DigestOf(const std::string& image, const std::string& login) {
  SWARM_ASSIGN_OR_RETURN(registry::Reference reference, registry::ParseReference(image));
  if (!reference.digest.empty()) return reference.digest;
  SWARM_ASSIGN_OR_RETURN(registry::Login who, registry::ParseServiceLogin(login));
  return Wait<std::string>([&, key = image + '\n' + login](const auto& done) {
    const auto refusal = refusals_.find(key);
    if (refusal != refusals_.end() && clock_.SteadyNow() < refusal->second.until) {
      return done(refusal->second.why);
    }
    client_->Resolve(reference, who, {}, [this, key, done](Result<registry::Pinned> pinned) {
      if (pinned.ok()) {
        refusals_.erase(key);
        return done(std::move(pinned->digest));
      }
      if (refusals_.size() >= kMostRemembered) refusals_.clear();
      refusals_.insert_or_assign(key, Refusal{pinned.status(), clock_.SteadyNow() + kRemembered});
      done(pinned.status());
    });
  });
}

Status Registries::CheckLogin(const std::string& server, const registry::Login& login) {
  std::string host = server;
  if (const std::size_t scheme = host.find("://"); scheme != host.npos) host.erase(0, scheme + 3);
  host.erase(std::min(host.find('/'), host.size()));
  if (host.empty() || host == "index.docker.io") host = registry::kDockerHub;
  return Wait<bool>([&](const auto& done) {
           client_->Check(host, login, [done](const Status& status) {
             done(status.ok() ? Result<bool>(true) : Result<bool>(status));
           });
         })
      .status();
}

std::string Registries::Pin(const std::string& image, const std::string& before,
                            const std::string& login) {
  if (image.empty() || image == before || image.find('@') != image.npos) return image;
  const auto digest = DigestOf(image, login);
  if (digest.ok()) return registry::WithDigest(image, *digest);
  const bool same = registry::WithDigest(image, "") == registry::WithDigest(before, "");
  return same ? before : image;
}

}  // namespace swarm::dockerapi
