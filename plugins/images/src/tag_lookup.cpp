#include "tag_lookup.h"

#include <chrono>
#include <utility>

#include "http/bound.h"
#include "registry/transport.h"

namespace swarm::image_sharing {
namespace {

// The timeout is short, because a task waits for the answer.
constexpr Duration kLookupTimeout = std::chrono::seconds(5);

}  // namespace

TagLookup::TagLookup(ComponentContext& context, InstanceContext& host)
    : context_(context), host_(host), settings_(host.Find<registry::NodeSettings>()) {}

void TagLookup::Ask(const pb::ContainerSpec& task, Function<void(std::string)> done) {
  auto reference = registry::ParseReference(task.image());
  if (!reference.ok() || settings_ == nullptr || host_.settings().GetString("pull") == "never")
    return done("");
  // The client asks for the tag, whose place a digest may take in the URL.
  if (!reference->digest.empty()) reference->tag = std::exchange(reference->digest, {});
  if (!client_) {
    const auto bind = [this](auto callback) { return context_.Bind(std::move(callback)); };
    client_ = std::make_unique<registry::Client>(
        http::Bound(
            registry::MakeTransport(host_.runtime(), kLookupTimeout, settings_->authorities()),
            bind),
        host_.runtime().clock(), registry::WithNodeSettings({}, settings_, bind));
  }
  auto login = registry::ParseServiceLogin(
      registry::LoginFor(task.pull_options().registry_auth(), task.image()));
  client_->Resolve(*std::move(reference), login.ok() ? *std::move(login) : registry::Login(), {},
                   [done = std::move(done)](const Result<registry::Pinned>& answer) mutable {
                     done(answer.ok() ? answer->digest : "");
                   });
}

}  // namespace swarm::image_sharing
