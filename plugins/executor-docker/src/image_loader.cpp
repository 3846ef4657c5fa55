#include "image_loader.h"

#include <absl/cleanup/cleanup.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <functional>
#include <mutex>
#include <utility>

#include "json_read.h"
#include "puller.h"
#include "registry/reference.h"
#include "swarm/bind.h"

namespace swarm::executor_docker {
namespace {

// An engine may answer only when it has read and unpacked the whole archive.
constexpr Duration kLoadTimeout = std::chrono::hours(1);

images::ImageRequest ImageRequestOf(const Handle& handle) {
  const pb::ContainerSpec& spec = handle.task->spec().container();
  return {handle.task_id, handle.image.name, spec.pull_options().registry_auth()};
}

// A file as the body of a request. The reactor's thread must not wait for a disk, so another loop
// reads it, one piece at a time.
class FileBody final : public engine::BodySource {
 public:
  // `resume` is called on `disk` when there is more to read.
  FileBody(std::shared_ptr<File> file, std::shared_ptr<Loop> disk, Function<void()> resume)
      : disk_(std::move(disk)), state_(std::make_shared<State>()) {
    state_->file = std::move(file);
    state_->resume = std::move(resume);
  }
  // Closes the file on the disk loop, because freeing its space takes time.
  ~FileBody() override {
    disk_->Post([state = std::move(state_)] {});
  }

  Part Read(std::span<std::byte> out) noexcept override {
    std::unique_lock lock(state_->mutex);
    const std::size_t count = std::min(out.size(), state_->piece.size() - state_->taken);
    if (count > 0) {
      std::memcpy(out.data(), state_->piece.data() + state_->taken, count);
      state_->taken += count;
      return {Part::kBytes, count};
    }
    if (state_->end) return {*state_->end, 0};
    const bool reading = std::exchange(state_->reading, true);
    lock.unlock();
    if (!reading) disk_->Post([state = state_] { state->Refill(); });
    return {Part::kLater, 0};
  }

 private:
  struct State {
    void Refill() {
      constexpr std::size_t kPieceBytes = 1 << 20;
      auto read = file->Read(offset, kPieceBytes);
      {
        const std::lock_guard lock(mutex);
        if (!read.ok() || read->empty()) end = read.ok() ? Part::kEnd : Part::kFailed;
        piece = read.ok() ? *std::move(read) : std::string();
        offset += piece.size();
        taken = 0;
        reading = false;
      }
      resume();
    }

    std::shared_ptr<File> file;
    Function<void()> resume;
    std::uint64_t offset = 0;
    std::mutex mutex;  // guards the members below
    std::string piece;
    std::size_t taken = 0;
    bool reading = false;
    std::optional<Part::Kind> end;
  };

  const std::shared_ptr<Loop> disk_;
  std::shared_ptr<State> state_;
};

}  // namespace

std::string EngineTagOf(const std::string& image) {
  auto reference = registry::ParseReference(image);
  if (!reference.ok()) return image;
  std::ranges::replace(reference->digest, ':', '-');
  return reference->FamiliarName() + ":" + reference->digest_or_tag();
}

Async<std::optional<images::KnownImage>> ImageLoader::Find(Handle& handle) {
  const Future<Result<images::KnownImage>> answer;
  archives_.Find(ImageRequestOf(handle), answer.Callback());
  const Result<images::KnownImage> found = co_await answer;
  if (!found.ok()) co_return std::nullopt;
  co_return *found;
}

Async<Status> ImageLoader::Load(Handle& handle, std::string id) {
  const std::string image = handle.image.name;
  const std::string tag = EngineTagOf(image);
  if (loading_.contains(tag)) handle.Report("waiting for image " + image);
  while (loading_.contains(tag)) co_await load_ended_.Next();
  loading_.insert(tag);
  const absl::Cleanup end = [this, tag] {
    loading_.erase(tag);
    load_ended_.Open();
  };
  const Result<std::string> before = co_await EngineId(tag);
  if (!before.ok()) co_return before.status();
  if (!before->empty()) {
    const auto last = loaded_.find(tag);
    const bool same =
        last != loaded_.end() && last->second.cluster == id && last->second.engine == *before;
    if (same || *before == id || registry::WithoutDigest(image) != image) co_return Status::Ok();
  }
  Result<images::Archive> archive = co_await Export(handle, tag);
  // Change the code, because Unavailable would mean that the engine is unreachable.
  if (!archive.ok()) co_return Status(Code::kUnknown, archive.status().message());
  handle.Report("loading image " + image + " into the engine");
  // A tag that was made from a digest needs no record to be recognised.
  std::optional<AddedImages::Before> had;
  if (added_ != nullptr && registry::WithoutDigest(image) == image)
    had = co_await added_->LookBefore(tag);
  const Status sent = co_await Send(std::move(archive->file));
  if (!sent.ok()) co_return sent;
  if (had) (void)co_await added_->Note(tag, *std::move(had));
  const Result<std::string> after = co_await EngineId(tag);
  if (after.ok()) loaded_[tag] = {archive->id, *after};
  co_return after.status();
}

Async<Result<std::string>> ImageLoader::EngineId(std::string tag) {
  engine::Request ask = engine::Request::Get("/images/" + engine::Escape(tag) + "/json");
  const engine::Reply found = co_await link_.Ask(std::move(ask));
  if (found.failure == engine::Failure::kNotFound) co_return std::string();
  if (!found.ok()) co_return OutcomeOfStream(found, "");
  const auto described = found.Json();
  if (!described.ok()) co_return described.status();
  co_return Text(At(*described, "Id"));
}

Async<Result<images::Archive>> ImageLoader::Export(Handle& handle, std::string tag) {
  const Future<Result<images::Archive>> made;
  const auto alive = std::make_shared<bool>();  // expires when this coroutine ends
  const std::shared_ptr<void> exporting =
      archives_.Export(ImageRequestOf(handle), std::move(tag),
                       Bind(link_.scope().loop(), std::weak_ptr(alive),
                            [&handle](std::string text) { handle.Report(std::move(text)); }),
                       made.Callback());
  co_return co_await made;
}

Async<Status> ImageLoader::Send(std::shared_ptr<File> archive) {
  const Future<engine::Reply> ended;
  const auto alive = std::make_shared<bool>();  // expires when this coroutine ends
  std::string error;
  LinkCallPtr call;
  engine::Request request = engine::Request::Post("/images/load");
  request.query.emplace_back("quiet", "1");
  request.content_type = "application/x-tar";
  request.timeout = kLoadTimeout;
  request.source = std::make_unique<FileBody>(
      std::move(archive), disk_,
      Bind(link_.scope().loop(), std::weak_ptr(alive), [&call] { call->ResumeUpload(); }));
  call = link_.StreamJson(
      std::move(request), nullptr,
      [&error](const nlohmann::json& line) {
        if (error.empty()) error = ErrorIn(line);
      },
      ended.Callback());
  const engine::Reply reply = co_await ended;
  co_return OutcomeOfStream(reply, error);
}

}  // namespace swarm::executor_docker
