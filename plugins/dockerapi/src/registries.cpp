#include "registries.h"

#include <chrono>
#include <utility>

#include "http/bound.h"
#include "swarm/bind.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kRemembered = std::chrono::seconds(30);
constexpr Duration kRegistryPatience = std::chrono::seconds(5);
constexpr std::size_t kMostRemembered = 1'000;
// Questions to a silent registry leave room for those to others.
constexpr std::size_t kQuestionsAtOnce = 128;

}  // namespace

Registries::Registries(Runtime& runtime, RegistryOptions options,
                       std::unique_ptr<http::Transport> transport)
    : clock_(runtime.clock()), loop_(runtime.NewLoop("registries", LoopKind::kShared)) {
  if (!transport) {
    transport = http::MakeTransport(runtime, {.name = "registries",
                                              .authorities = std::move(options.authorities),
                                              .timeout = kRegistryPatience,
                                              .most_at_once = kQuestionsAtOnce});
  }
  client_ = std::make_unique<registry::Client>(
      http::Bound(
          std::move(transport),
          [loop = std::weak_ptr(loop_)](auto done) { return Bind(loop, loop, std::move(done)); }),
      clock_, std::move(options.client));
}

Registries::~Registries() { Close(); }

void Registries::Close() {
  loop_->Stop();
  client_.reset();
}

void Registries::DigestOf(const std::string& image, const std::string& login,
                          Function<void(Result<std::string>)> done) {
  auto reference = registry::ParseReference(image);
  if (!reference.ok()) return done(reference.status());
  if (!reference->digest.empty()) return done(reference->digest);
  auto who = registry::ParseServiceLogin(login);
  if (!who.ok()) return done(who.status());
  loop_->Post([this, key = image + '\n' + login, reference = *std::move(reference),
               who = *std::move(who), done = std::move(done)]() mutable {
    const auto refusal = refusals_.find(key);
    if (refusal != refusals_.end() && clock_.SteadyNow() < refusal->second.until) {
      return done(refusal->second.why);
    }
    auto remember = [this, key, done = std::move(done)](Result<registry::Pinned> pinned) mutable {
      if (pinned.ok()) {
        refusals_.erase(key);
        return done(std::move(pinned->digest));
      }
      if (refusals_.size() >= kMostRemembered) refusals_.clear();
      refusals_.insert_or_assign(key, Refusal{pinned.status(), clock_.SteadyNow() + kRemembered});
      done(pinned.status());
    };
    client_->Resolve(std::move(reference), std::move(who), {}, std::move(remember));
  });
}

void Registries::CheckLogin(const std::string& server, registry::Login login,
                            Function<void(Status)> done) {
  std::string host = server;
  if (const std::size_t scheme = host.find("://"); scheme != host.npos) host.erase(0, scheme + 3);
  host.erase(std::min(host.find('/'), host.size()));
  if (host.empty() || host == "index.docker.io") host = registry::kDockerHub;
  loop_->Post([this, host, login = std::move(login), done = std::move(done)]() mutable {
    client_->Check(host, std::move(login), std::move(done));
  });
}

void Registries::Pin(const std::string& image, const std::string& before, const std::string& login,
                     Function<void(std::string)> done) {
  if (image.empty() || image == before || image.find('@') != image.npos) return done(image);
  DigestOf(image, login,
           [image, before, done = std::move(done)](const Result<std::string>& digest) mutable {
             if (digest.ok()) return done(registry::WithDigest(image, *digest));
             const bool same = registry::WithDigest(image, "") == registry::WithDigest(before, "");
             done(same ? before : image);
           });
}

}  // namespace swarm::dockerapi
