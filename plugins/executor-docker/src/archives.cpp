// The files of containers, through /containers/ID/archive.
#include <algorithm>
#include <cstring>
#include <utility>

#include "access.h"
#include "base/encoding.h"
#include "base/json.h"
#include "base/parse_time.h"
#include "json_read.h"

namespace swarm::executor_docker {
namespace {

engine::Request ArchiveRequest(const char* method, const RunningContainer& container,
                               const std::string& path) {
  engine::Request out = engine::Request::Get(container.Path("/archive")).Query("path", path);
  out.method = method;
  return out;
}

class DescriptionChannel final : public task_io::Channel {
 public:
  DescriptionChannel(const RunningContainer& container, std::string path)
      : path_(std::move(path)),
        call_(MakeRawCall(container, ArchiveRequest("HEAD", container, path_))) {}

  std::optional<Status> Open(task_io::Waits& waits) override {
    const std::optional<engine::Reply> reply = BeginRawCall(*call_, waits);
    if (!reply) return std::nullopt;
    if (reply->failure == engine::Failure::kNotFound) {
      return Status(Code::kNotFound,
                    "cannot find " + path_ + " in the task: No such file or directory");
    }
    text_ = call_->Header("x-docker-container-path-stat");
    return reply->status.WithContext("cannot find " + path_ + " in the task");
  }

  std::optional<Result<StreamChunk>> Receive(task_io::Waits& /*waits*/) override {
    return text_.empty() ? End() : Data(std::exchange(text_, {}));
  }

 private:
  const std::string path_;
  const std::unique_ptr<engine::RawCall> call_;
  std::string text_;
};

// The state that a channel shares with the engine client's thread.
struct ArchiveTransfer {
  std::mutex mutex;
  engine::CallHandle call;
  std::string bytes;      // data that the other thread has not taken yet
  std::size_t taken = 0;  // how much of `bytes` an upload has consumed
  bool paused = false;
  bool input_ended = false;
  std::optional<Status> outcome;
  std::function<void()> wake;
};

class ArchiveSource final : public engine::BodySource {
 public:
  explicit ArchiveSource(std::shared_ptr<ArchiveTransfer> transfer)
      : transfer_(std::move(transfer)) {}

  Part Read(std::span<std::byte> out) noexcept override {
    ArchiveTransfer& transfer = *transfer_;
    const std::lock_guard lock(transfer.mutex);
    if (transfer.bytes.empty()) return {transfer.input_ended ? Part::kEnd : Part::kLater};
    const std::size_t count = std::min(out.size(), transfer.bytes.size() - transfer.taken);
    std::memcpy(out.data(), transfer.bytes.data() + transfer.taken, count);
    transfer.taken += count;
    if (transfer.taken == transfer.bytes.size()) {
      transfer.bytes.clear();
      transfer.taken = 0;
      transfer.wake();
    }
    return {Part::kBytes, count};
  }

 private:
  const std::shared_ptr<ArchiveTransfer> transfer_;
};

class ArchiveChannel final : public task_io::Channel {
 public:
  // With `upload`, `path` is the folder to write into.
  ArchiveChannel(RunningContainer container, std::string path, bool upload, bool to_user = false)
      : container_(std::move(container)),
        path_(std::move(path)),
        upload_(upload),
        to_user_(to_user) {
    // Check the folder first: an engine that refuses an upload may close the connection before its
    // response has been read.
    if (upload_) check_ = DescribePath(container_, path_);
  }
  ~ArchiveChannel() override {
    const std::lock_guard lock(transfer_->mutex);
    transfer_->call.reset();
  }

  std::optional<Status> Open(task_io::Waits& waits) override {
    if (check_) {
      std::optional<Status> found = check_->Open(waits);
      if (!found || !found->ok()) return found;
      check_.reset();
    }
    engine::Request request = ArchiveRequest(upload_ ? "PUT" : "GET", container_, path_);
    if (upload_) {
      request.query.emplace_back("noOverwriteDirNonDir", "1");
      if (to_user_) request.query.emplace_back("copyUIDGID", "1");
      request.content_type = "application/x-tar";
      request.source = std::make_unique<ArchiveSource>(transfer_);
    }
    engine::ByteStream stream;
    stream.bytes = [transfer = transfer_, upload = upload_](std::string_view bytes) {
      const std::lock_guard lock(transfer->mutex);
      if (upload || !transfer->call) return;
      if (transfer->bytes.empty()) transfer->wake();
      transfer->bytes += bytes;
      transfer->paused = transfer->bytes.size() >= StreamChunk::kMaxBytes;
      if (transfer->paused) transfer->call->Pause();
    };
    stream.done = [transfer = transfer_](const engine::Reply& reply) {
      const std::lock_guard lock(transfer->mutex);
      transfer->outcome = AccessFailure(reply);
      transfer->wake();
    };
    const std::lock_guard lock(transfer_->mutex);
    transfer_->wake = waits.wake;
    transfer_->call = container_.client->Stream(std::move(request), std::move(stream));
    return Status::Ok();
  }

  std::optional<Result<StreamChunk>> Receive(task_io::Waits& /*waits*/) override {
    ArchiveTransfer& transfer = *transfer_;
    const std::lock_guard lock(transfer.mutex);
    if (!upload_ && !transfer.bytes.empty()) {
      StreamChunk chunk = Data(std::string_view(transfer.bytes).substr(0, StreamChunk::kMaxBytes));
      transfer.bytes.erase(0, chunk.data.size());
      if (std::exchange(transfer.paused, false)) transfer.call->Resume();
      return chunk;
    }
    if (!transfer.outcome) return std::nullopt;
    if (transfer.outcome->ok()) return End();
    return transfer.outcome->WithContext((upload_ ? "cannot write into " : "cannot read ") + path_ +
                                         " in the task");
  }

  Result<std::size_t> Send(std::string_view data, task_io::Waits& /*waits*/) override {
    const std::lock_guard lock(transfer_->mutex);
    if (!upload_ || (transfer_->outcome && !transfer_->outcome->ok())) return TakesNoInput();
    // The engine has already accepted the archive. The remaining input is only tar padding, so
    // discard it.
    if (transfer_->outcome) return data.size();
    if (!transfer_->bytes.empty()) return std::size_t{0};
    transfer_->bytes = data;
    transfer_->call->ResumeUpload();
    return data.size();
  }

  void EndInput() override {
    const std::lock_guard lock(transfer_->mutex);
    transfer_->input_ended = true;
    transfer_->call->ResumeUpload();
  }

 private:
  const RunningContainer container_;
  const std::string path_;
  const bool upload_;
  const bool to_user_;
  ChannelPtr check_;
  const std::shared_ptr<ArchiveTransfer> transfer_ = std::make_shared<ArchiveTransfer>();
};

// `mode` is Go's os.FileMode.
void SetMode(std::uint32_t mode, PathInfo* out) {
  const auto has = [mode](int bit) { return (mode >> bit & 1) != 0; };
  const bool other = has(26) || has(25) || has(24) || has(21) || has(19);
  out->kind = has(31)   ? PathInfo::Kind::kFolder
              : has(27) ? PathInfo::Kind::kLink
              : other   ? PathInfo::Kind::kOther
                        : PathInfo::Kind::kFile;
  out->permissions =
      (mode & 0777) | (has(23) ? 04000 : 0) | (has(22) ? 02000 : 0) | (has(20) ? 01000 : 0);
}

}  // namespace

ChannelPtr DescribePath(const RunningContainer& container, const std::string& path) {
  return std::make_unique<DescriptionChannel>(container, path);
}

Result<PathInfo> ParsePathDescription(const std::string& text) {
  const nlohmann::json body = base::ParseJson(base::DecodeAnyBase64(text).value_or(""));
  if (!At(body, "mode").is_number()) {
    return Status(Code::kDataLoss, "the engine did not describe the path");
  }
  PathInfo out;
  SetMode(static_cast<std::uint32_t>(Number(At(body, "mode"))), &out);
  out.size = Number(At(body, "size"));
  out.modified_unix_nanos = base::ParseUnixNanos(Text(At(body, "mtime"))).value_or(0);
  out.link_target = Text(At(body, "linkTarget"));
  return out;
}

ChannelPtr ReadArchive(RunningContainer container, std::string path) {
  return std::make_unique<ArchiveChannel>(std::move(container), std::move(path), false);
}

ChannelPtr WriteArchive(RunningContainer container, std::string folder, bool to_user) {
  return std::make_unique<ArchiveChannel>(std::move(container), std::move(folder), true, to_user);
}

}  // namespace swarm::executor_docker
