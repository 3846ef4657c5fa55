#include "puller.h"

#include "base/foreign_texts.h"
#include "base/json.h"
#include "json_read.h"
#include "registry/login.h"
#include "registry/node_settings.h"
#include "registry/reference.h"
#include "service/logins.h"

namespace swarm::executor_docker {

namespace {

// Beyond any image; one that has more is watched less closely.
constexpr std::size_t kMostLayers = 1000;

constexpr Duration kReportInterval = std::chrono::seconds(1);

}  // namespace

std::string ErrorIn(const nlohmann::json& line) {
  const std::string detail = Text(At(At(line, "errorDetail"), "message"));
  return detail.empty() ? Text(At(line, "error")) : detail;
}

Status OutcomeOfStream(const engine::Reply& reply, const std::string& error) {
  if (reply.ok()) return error.empty() ? Status::Ok() : Status(Code::kUnknown, error);
  const std::string& own = reply.engine_message;
  return {reply.engine_down() ? Code::kUnavailable : reply.status.code(),
          own.empty() ? reply.status.message() : own};
}

// Owned by the coroutines that wait for it.
struct Puller::Pulling {
  // Some engines repeat a layer's line several times a second, whether bytes came or not.
  bool IsNews(const nlohmann::json& progress) {
    if (lines.size() > kMostLayers) lines.clear();
    std::string line =
        Text(At(progress, "status")) + base::WriteJson(At(progress, "progressDetail"));
    std::string& last = lines[Text(At(progress, "id"))];
    return std::exchange(last, line) != line;
  }

  void Count(const nlohmann::json& progress) {
    const std::string status = Text(At(progress, "status"));
    const std::string id = Text(At(progress, "id"));
    // The first line has the tag as its id.
    if (id.empty() || foreign::Says(status, foreign::Phrase::kPullBegins) ||
        layers.size() > kMostLayers)
      return;
    Layer& layer = layers[id];
    layer.complete = foreign::Says(status, foreign::Phrase::kLayerComplete);
    const nlohmann::json& bytes = At(At(progress, "progressDetail"), "current");
    if (status == "Downloading" && bytes.is_number_unsigned()) layer.bytes = bytes;
  }

  std::string Summary() const {
    std::size_t complete = 0;
    std::uint64_t bytes = 0;
    for (const auto& [id, layer] : layers) {
      complete += layer.complete ? 1 : 0;
      bytes += layer.bytes;
    }
    if (layers.empty()) return "pulling " + image;
    return "pulling " + image + ": " + std::to_string(complete) + " of " +
           std::to_string(layers.size()) + " layers, " + std::to_string(bytes / 1'000'000) + " MB";
  }

  void End(Status how) {
    if (ended) return;
    ended = true;
    result = std::move(how);
    idle.reset();
    limit.reset();
    report.reset();
    news.Open();
  }

  struct Layer {
    std::uint64_t bytes = 0;
    bool complete = false;
  };

  std::string image;
  std::map<std::string, Layer> layers;
  std::unique_ptr<Timer> report;  // null unless a report is due
  LinkCallPtr call;
  std::unique_ptr<Timer> idle;
  std::unique_ptr<Timer> limit;
  std::map<std::string, std::string> lines;  // the last one of each layer
  std::string last_status;
  std::string last_error;
  bool ended = false;
  Status result;
  Gate news;  // opens for each report, and at the end
};

Async<Status> Puller::Pull(Handle& handle, std::string image, std::string auth) {
  // The engine would show any login to the image's registry.
  if (registry::LoginFor(auth, image).empty()) auth.clear();
  const Status first = co_await PullWith(handle, image, std::move(auth));
  // Engines report a refused login with all kinds of codes.
  if (first.ok() || first.code() == Code::kUnavailable || first.code() == Code::kDeadlineExceeded ||
      registries_ == nullptr || !registries_->options().find_login) {
    co_return first;
  }
  const std::string host = services::RegistryOf(image);
  const Future<Result<registry::Login>> found;
  registries_->options().find_login(host, found.Callback());
  const Result<registry::Login> login = co_await found;
  if (!login.ok()) {
    co_return Status(first.code(),
                     first.message() + "; this node has no login: " + login.status().message());
  }
  if (login->empty()) co_return first;
  std::string own = services::EncodeLogin(*login, services::LoginAddressOf(host));
  const Status second = co_await PullWith(handle, std::move(image), std::move(own));
  co_return second.WithContext(first.message() + "; with this node's login");
}

Async<Status> Puller::PullWith(Handle& handle, std::string image, std::string auth) {
  std::optional<AddedImages::Before> before;
  if (added_ != nullptr) before = co_await added_->LookBefore(image);
  const std::shared_ptr<Pulling> pulling = Join(image, auth);
  while (!pulling->ended) {
    co_await pulling->news.Next();
    if (!pulling->ended) handle.Report(pulling->Summary());
  }
  if (before && pulling->result.ok())
    (void)co_await added_->Note(std::move(image), *std::move(before));
  co_return pulling->result;
}

std::shared_ptr<Puller::Pulling> Puller::Join(const std::string& image, const std::string& auth) {
  std::erase_if(pulls_, [](const auto& entry) { return entry.second.expired(); });
  auto& slot = pulls_[{image, auth}];
  if (auto running = slot.lock(); running && !running->ended) return running;
  auto pulling = std::make_shared<Pulling>();
  pulling->image = image;
  slot = pulling;
  Begin(pulling, auth);
  return pulling;
}

void Puller::Begin(const std::shared_ptr<Pulling>& pulling, const std::string& auth) {
  const registry::Reference reference = *registry::ParseReference(pulling->image);
  engine::Request request = engine::Request::Post("/images/create");
  request.query.emplace_back("fromImage", reference.FamiliarName());
  // Without it the engine would pull every tag there is.
  request.query.emplace_back("tag", reference.digest_or_tag());
  request.headers.emplace_back("X-Registry-Auth", auth);
  // The engine answers when the registry has answered it.
  request.timeout = options_.pull_idle_timeout;
  log_.Info("pulling an image", {{"image", pulling->image}});
  const std::weak_ptr<Pulling> weak = pulling;
  pulling->call = link_.StreamJson(
      std::move(request), nullptr,
      [this, weak](const nlohmann::json& progress) {
        auto pulling = weak.lock();
        if (!pulling) return;
        pulling->Count(progress);
        if (pulling->IsNews(progress)) Watch(pulling);
        // Only how it ends counts: layers may fail and be tried again.
        pulling->last_error = ErrorIn(progress);
        pulling->last_status = Text(At(progress, "status"));
      },
      [weak](const engine::Reply& reply) {
        auto pulling = weak.lock();
        if (!pulling) return;
        pulling->End(OutcomeOfStream(reply, pulling->last_error));
      });
  Watch(pulling);
  if (options_.pull_timeout == Duration::zero()) return;
  pulling->limit = link_.loop().After(options_.pull_timeout, [weak] {
    if (auto pulling = weak.lock()) {
      pulling->End({Code::kDeadlineExceeded, "it took longer than pull_timeout"});
    }
  });
}

void Puller::Watch(const std::shared_ptr<Pulling>& pulling) {
  // A pull that ends within the interval costs the managers no write.
  if (!pulling->report) {
    pulling->report = link_.loop().After(kReportInterval, [raw = pulling.get()] {
      raw->news.Open();
      raw->report.reset();
    });
  }
  pulling->idle =
      link_.loop().After(options_.pull_idle_timeout, [weak = std::weak_ptr<Pulling>(pulling)] {
        auto pulling = weak.lock();
        if (!pulling) return;
        const std::string& last = pulling->last_status;
        pulling->End({Code::kDeadlineExceeded, "no progress within pull_idle_timeout" +
                                                   (last.empty() ? "" : ", last was: " + last)});
      });
}

}  // namespace swarm::executor_docker
