#include "image_updates.h"

#include <algorithm>
#include <utility>

#include "http/bound.h"
#include "model/options.h"

namespace swarm::image_updates {
namespace {

// Checks are jittered by 1/kJitterDivisor of the interval, so that they spread over time.
constexpr int kJitterDivisor = 10;
// After a registry reports a rate limit, the wait is this many times longer.
constexpr int kRateLimitWaitFactor = 6;

bool IsUnreachable(Code code) {
  return code == Code::kUnavailable || code == Code::kDeadlineExceeded;
}

bool IsRefusal(Code code) {
  // Some registries answer NotFound for an image that the login may not see.
  return code == Code::kUnauthenticated || code == Code::kPermissionDenied ||
         code == Code::kNotFound;
}

std::string RegistryOf(const Image& image) {
  const auto reference = registry::ParseReference(image.name);
  return reference.ok() ? reference->registry : std::string();
}

registry::ClientOptions ClientOptionsOf(const Options& options, ComponentContext& context) {
  registry::ClientOptions out =
      registry::WithNodeSettings(options.client, options.node,
                                 [&context](auto done) { return context.Bind(std::move(done)); });
  // Use no fallback mirrors: a mirror's outdated tag would downgrade services whenever the registry
  // is unreachable.
  out.fallback_mirrors.clear();
  return out;
}

}  // namespace

ImageUpdates::ImageUpdates(ComponentContext& context, const Clock& clock, Options options,
                           std::unique_ptr<http::Transport> transport, automation::Author author)
    : context_(context),
      options_(std::move(options)),
      author_(std::move(author)),
      client_(http::Bound(std::move(transport),
                          [&context](auto done) { return context.Bind(std::move(done)); }),
              clock, ClientOptionsOf(options_, context)) {}

void ImageUpdates::Begin(const ViewPtr& view) {
  (void)view->ForEach<pb::Service>(By::All(),
                                   [this](const pb::Service& service) { Follow(service); });
  ScheduleNextRequest();
}

void ImageUpdates::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table != Table::kService) continue;
    const auto& service = *event.As<pb::Service>();
    if (event.change == Change::kRemove) {
      Forget(service.id());
    } else {
      Follow(service);
    }
  }
  ScheduleNextRequest();
}

void ImageUpdates::Follow(const pb::Service& service) {
  const auto image = FollowedBy(service);
  const auto known = followed_.find(service.id());
  if (known != followed_.end() && image == known->second) return;
  Forget(service.id());
  if (!image) return;
  followed_.emplace(service.id(), *image);
  auto [watched, fresh] = images_.try_emplace(*image);
  if (fresh) {
    watched->second.registry = RegistryOf(*image);
    watched->second.due = context_.SteadyNow();
  }
  watched->second.services.insert(service.id());
}

void ImageUpdates::Forget(const std::string& service_id) {
  const auto followed = followed_.extract(service_id);
  if (followed.empty()) return;
  rollout_errors_.erase(service_id);
  const auto watched = images_.find(followed.mapped());
  watched->second.services.erase(service_id);
  if (!watched->second.services.empty()) return;
  const std::string registry = images_.extract(watched).mapped().registry;
  const auto uses_registry = [&registry](const auto& other) {
    return other.second.registry == registry;
  };
  if (unreachable_registries_.contains(registry) && std::ranges::none_of(images_, uses_registry))
    unreachable_registries_.erase(registry);
}

void ImageUpdates::ScheduleNextRequest() {
  timer_.reset();
  std::optional<SteadyTime> first;
  for (const auto& [image, watched] : images_) {
    if (!watched.asked && (!first || watched.due < *first)) first = watched.due;
  }
  if (!first) return;
  timer_ = context_.loop().After(std::max(*first, next_request_at_) - context_.SteadyNow(),
                                 [this] { AskNext(); });
}

void ImageUpdates::AskNext() {
  auto next = images_.end();
  for (auto it = images_.begin(); it != images_.end(); ++it) {
    if (it->second.asked) continue;
    if (next == images_.end() || it->second.due < next->second.due) next = it;
  }
  const SteadyTime now = context_.SteadyNow();
  if (next != images_.end() && next->second.due <= now) {
    next->second.asked = true;
    next->second.asked_at = now;
    next_request_at_ = now + options_.pause;
    // Copy the key, because the entry may be erased before the answer comes.
    const Image image = next->first;
    Ask(image, LoginsFor(image, next->second.registry));
  }
  ScheduleNextRequest();
}

void ImageUpdates::Ask(const Image& image, std::vector<registry::Login> logins) {
  auto reference = registry::ParseReference(image.name);
  const auto watched = images_.find(image);
  registry::Login login = std::move(logins.front());
  logins.erase(logins.begin());
  client_.Resolve(
      *std::move(reference), std::move(login),
      watched == images_.end() ? registry::Pinned() : watched->second.known,
      [this, image, others = std::move(logins)](const Result<registry::Pinned>& answer) mutable {
        OnAnswer(image, std::move(others), answer);
      });
}

void ImageUpdates::OnAnswer(const Image& image, std::vector<registry::Login> others,
                            const Result<registry::Pinned>& answer) {
  if (!answer.ok() && IsRefusal(answer.status().code()) && !others.empty()) {
    return Ask(image, std::move(others));
  }
  if (const auto found = images_.find(image); found != images_.end()) {
    ApplyAnswer(image, found->second, answer);
  }
  ScheduleNextRequest();
}

void ImageUpdates::ApplyAnswer(const Image& image, Watched& watched,
                               const Result<registry::Pinned>& answer) {
  const Code code = answer.status().code();
  const Duration wait =
      options_.interval * (code == Code::kResourceExhausted ? kRateLimitWaitFactor : 1);
  const SteadyTime now = context_.SteadyNow();
  watched.asked = false;
  watched.due =
      now + context_.random().Between(wait - wait / kJitterDivisor, wait + wait / kJitterDivisor);
  if (!IsUnreachable(code) && unreachable_registries_.erase(watched.registry) > 0) {
    context_.logger().Info("an image registry answers again", {{"registry", watched.registry}});
    const SteadyTime own = watched.due;
    Postpone(watched.registry, now);
    watched.due = own;
  }
  // If the same image fails again although its registry has answered meanwhile, the image is at
  // fault.
  const bool failed_before = std::exchange(watched.unanswered, IsUnreachable(code));
  if (IsUnreachable(code) &&
      (!failed_before || unreachable_registries_.contains(watched.registry))) {
    return OnUnreachable(watched, answer.status());
  }
  if (!answer.ok()) {
    // Timeout messages differ each time, so compare a fixed text to log the error only once.
    const std::string& why = answer.status().message();
    const std::string reason = IsUnreachable(code) ? "no answer" : why;
    if (std::exchange(watched.logged_error, reason) == reason) return;
    watched.fault = context_.logger().Raise("cannot tell whether there is a new image",
                                            {{"image", image.name}, {"error", why}});
    return;
  }
  watched.known = *answer;
  watched.logged_error.clear();
  watched.fault.reset();
  RollOut(image, watched);
}

// While a registry is unreachable, it gets one request per interval. Each request is for another of
// its images, because a single image may be at fault.
void ImageUpdates::OnUnreachable(const Watched& watched, const Status& why) {
  const SteadyTime due = watched.due;
  Postpone(watched.registry, due + options_.interval);
  Watched* probe = nullptr;
  for (auto& [image, other] : images_) {
    if (other.registry != watched.registry || other.asked) continue;
    if (!probe || other.asked_at < probe->asked_at) probe = &other;
  }
  if (probe) probe->due = due;
  if (unreachable_registries_.contains(watched.registry)) return;
  unreachable_registries_[watched.registry] = context_.logger().Raise(
      "an image registry does not answer; services keep their images until it does",
      {{"registry", watched.registry}, {"error", why.message()}});
}

void ImageUpdates::Postpone(const std::string& registry, SteadyTime due) {
  for (auto& [image, watched] : images_) {
    if (watched.registry == registry) watched.due = due;
  }
}

void ImageUpdates::RollOut(const Image& image, const Watched& watched) {
  const ViewPtr view = context_.Read();
  const std::string& digest = watched.known.digest;
  std::vector<std::string> due;
  for (const std::string& id : watched.services) {
    const auto service = view->Get<pb::Service>(id);
    if (!service) continue;
    if (SkipsNextDigest(*service, image)) {
      SkipDigest(id, image, digest);
    } else if (IsDue(*service, image, digest)) {
      due.push_back(id);
    }
  }
  const auto fresh =
      std::ranges::count_if(due, [this](const auto& id) { return !rollout_errors_.contains(id); });
  if (fresh > 0) {
    context_.logger().Info(
        "a tag has moved; its services are updated",
        {{"image", image.name}, {"digest", digest}, {"services", std::to_string(fresh)}});
  }
  // Each service gets its own transaction, so that a failed write does not block the others.
  for (const std::string& id : due) {
    author_.Update(
        context_, {id, "UpdateImage", "the tag " + image.name + " has moved"},
        [id, image, digest](Transaction& tx) {
          const auto stored = tx.Get<pb::Service>(id);
          // Somebody else may have changed the service meanwhile.
          if (!stored || !IsDue(*stored, image, digest)) return Status::Ok();
          auto service = std::make_shared<pb::Service>(*stored);
          Pin(digest, service.get());
          return tx.Update(std::move(service));
        },
        [this, id](const Status& status) { OnWritten(id, status); });
  }
}

// Records the digest as tried. Changing a label replaces no task. A failed write is retried
// after the registry's next answer.
void ImageUpdates::SkipDigest(const std::string& service_id, const Image& image,
                              const std::string& digest) {
  author_.Update(
      context_, {service_id, "SkipImage", "the service follows its tag from the next image on"},
      [service_id, image, digest](Transaction& tx) {
        const auto stored = tx.Get<pb::Service>(service_id);
        if (!stored || FollowedBy(*stored) != image) return Status::Ok();
        auto service = std::make_shared<pb::Service>(*stored);
        option::kImageUpdatesTried.Set(
            service->mutable_spec()->mutable_annotations()->mutable_labels(), digest);
        return tx.Update(std::move(service));
      },
      [](const Status& /*status*/) {});
}

// Records the outcome of a write, and logs a new error. A failed write is retried after the
// registry's next answer.
void ImageUpdates::OnWritten(const std::string& service_id, const Status& status) {
  if (status.ok() || !followed_.contains(service_id)) {
    rollout_errors_.erase(service_id);
  } else if (std::exchange(rollout_errors_[service_id], status) != status) {
    context_.logger().Warn("service keeps its image because its update cannot be stored",
                           {{"service.id", service_id}, {"error", status.message()}});
  }
}

std::vector<registry::Login> ImageUpdates::LoginsFor(const Image& image,
                                                     const std::string& registry) const {
  std::vector<registry::Login> out;
  const auto own = registry::ParseServiceLogin(registry::LoginFor(image.auth, image.name));
  if (own.ok() && !own->empty()) out.push_back(*own);
  const auto configured = options_.logins.find(registry);
  if (configured != options_.logins.end()) out.push_back(configured->second);
  if (out.empty()) out.emplace_back();
  return out;
}

}  // namespace swarm::image_updates
