// An image store in a temporary folder, with calls that wait for their results.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <filesystem>
#include <future>
#include <memory>
#include <mutex>
#include <random>
#include <string>
#include <vector>

#include "image_builder.h"
#include "images/store.h"
#include "registry_server.h"
#include "runtime/production.h"
#include "support/process.h"

#define SKIP_UNLESS_ROOT() \
  if (geteuid() != 0) GTEST_SKIP() << "unpacking needs root"

namespace swarm::images::test {

using registry::test::RegistryServer;
using swarm::test::Eventually;
using swarm::test::ReadText;
using swarm::test::TemporaryFolder;
using swarm::test::WriteText;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

MATCHER(Succeeds, "") {
  *result_listener << arg.status();
  return arg.ok();
}
MATCHER_P2(FailsWith, code, text, "") {
  *result_listener << arg.status();
  return arg.status().code() == code && arg.status().message().find(text) != std::string::npos;
}

template <class T, class Start>
T Await(Start start) {
  const auto promise = std::make_shared<std::promise<T>>();
  auto future = promise->get_future();
  start([promise](T result) { promise->set_value(std::move(result)); });
  return future.get();
}

// Bytes that do not compress.
inline std::string Noise(std::size_t size, unsigned seed) {
  std::mt19937 random(seed);
  std::string out(size, '\0');
  for (char& c : out) c = static_cast<char>(random());
  return out;
}

inline std::vector<std::string> NamesIn(const std::string& folder) {
  std::vector<std::string> out;
  for (const auto& entry : std::filesystem::directory_iterator(folder))
    out.push_back(entry.path().filename());
  std::sort(out.begin(), out.end());
  return out;
}

inline BuiltImage ImageWith(const std::string& name, const std::string& content) {
  return BuildImage({.name = name, .layers = {Tar({{"file", content}})}});
}

inline void Push(RegistryServer& server, const std::string& name, const BuiltImage& image) {
  for (const auto& [digest, blob] : image.blobs) server.PushBlob(blob);
  server.Push(name, image.manifest);
}

// A mount that only this thread, and those that it starts later, can see.
class PrivateMount {
 public:
  PrivateMount(const char* type, std::string path, const std::string& options)
      : path_(std::move(path)) {
    std::filesystem::create_directories(path_);
    mounted_ = unshare(CLONE_NEWNS) == 0 &&
               mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
               mount(type, path_.c_str(), type, 0, options.c_str()) == 0;
  }
  ~PrivateMount() {
    if (mounted_) umount2(path_.c_str(), MNT_DETACH);
  }
  PrivateMount(const PrivateMount&) = delete;
  PrivateMount& operator=(const PrivateMount&) = delete;
  explicit operator bool() const { return mounted_; }

 private:
  const std::string path_;
  bool mounted_ = false;
};

class Node {
 public:
  // A call of Acquire that may still be running.
  struct Pending {
    std::shared_ptr<void> handle;
    std::future<Result<UnpackedImage>> result;
  };

  // Opens the store, or opens it again.
  Status Open(const std::function<void(StoreOptions&)>& change = nullptr) {
    store.reset();
    StoreOptions options;
    options.folder = folder;
    options.reuse_answer_for = Duration::zero();
    options.retry_delay = std::chrono::milliseconds(1);
    options.collect_above_percent = 100;
    if (change) change(options);
    SWARM_ASSIGN_OR_RETURN(store, Store::Open(*runtime_, std::move(options)));
    return Status::Ok();
  }

  Pending Begin(const ImageRequest& request, bool unpack) {
    const auto promise = std::make_shared<std::promise<Result<UnpackedImage>>>();
    Pending out{nullptr, promise->get_future()};
    out.handle = ((*store).*(unpack ? &Store::Acquire : &Store::AcquirePacked))(
        request,
        [this](const std::string& text) {
          const std::lock_guard lock(mutex_);
          progress_ = text;
        },
        [promise](Result<UnpackedImage> result) { promise->set_value(std::move(result)); });
    return out;
  }
  Result<UnpackedImage> Unpack(const std::string& task, const std::string& image,
                               const std::string& login = "") {
    return Begin({task, image, login}, true).result.get();
  }
  Result<UnpackedImage> Fetch(const std::string& task, const std::string& image,
                              const std::string& login = "") {
    return Begin({task, image, login}, false).result.get();
  }
  Result<std::vector<ImageInfo>> Load(const std::string& archive, const std::string& name = "") {
    WriteText(scratch / "archive", archive);
    return Await<Result<std::vector<ImageInfo>>>(
        [&](const auto& done) { store->Import(scratch / "archive", name, done); });
  }
  Status Export(const std::string& task, const std::string& tag, const std::string& path) {
    return Await<Status>([&](const auto& done) { store->Export(task, tag, path, done); });
  }
  Result<Removed> Remove(const std::string& image, bool force = false) {
    return Await<Result<Removed>>([&](const auto& done) { store->Remove(image, force, done); });
  }
  Result<Removed> Prune(bool loaded) {
    return Await<Result<Removed>>([&](const auto& done) { store->Prune(loaded, done); });
  }
  std::vector<std::string> Names() const {
    std::vector<std::string> out;
    for (const ImageInfo& info : store->List()) out.push_back(ShortName(info.name));
    return out;
  }
  std::string progress() const {
    const std::lock_guard lock(mutex_);
    return progress_;
  }
  Runtime& runtime() { return *runtime_; }

 private:
  const std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  mutable std::mutex mutex_;
  std::string progress_;

 public:
  const TemporaryFolder scratch;
  std::string folder = scratch / "images";
  std::unique_ptr<Store> store;
};

}  // namespace swarm::images::test
