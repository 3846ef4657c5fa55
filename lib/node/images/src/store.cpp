#include "images/store.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <optional>
#include <utility>

#include "base/strings.h"
#include "companion/program.h"
#include "export.h"
#include "helper_protocol.h"
#include "import.h"
#include "parts.h"
#include "pull.h"
#include "registry/transport.h"

namespace swarm::images {
namespace {

constexpr std::size_t kMostPullsAtOnce = 48;
// Pulls that wait for an unresponsive registry must leave threads for other registries.
constexpr std::size_t kMostPullsPerRegistry = 16;
constexpr std::size_t kMostArchivesAtOnce = 2;
constexpr Duration kFirstProgress = std::chrono::milliseconds(300);
constexpr Duration kProgressPeriod = std::chrono::seconds(1);
constexpr Duration kCollectionPeriod = std::chrono::minutes(1);
// After resolving a name has timed out, later tasks do not ask the same registry or peers about
// that name for this long.
constexpr Duration kReuseAfterTimeout = std::chrono::minutes(1);

enum class Acquisition : std::uint8_t { kUnpacked, kPacked, kFromRegistry };

// One call of Acquire.
struct Waiter {
  ImageRequest request;
  bool unpack = true;
  bool registry_only = false;
  bool prefetch = false;
  std::vector<std::string> platforms;
  Function<void(std::string)> progress;
  Function<void(Result<UnpackedImage>)> done;
  std::atomic<bool> cancelled = false;
  std::string last_progress;  // the last progress text that was reported
  int attempts = 0;
};
using WaiterPtr = std::shared_ptr<Waiter>;

// Calls that wait for the same image with the same login.
struct Job {
  std::shared_ptr<Pull> pull;
  std::vector<WaiterPtr> waiters;
};

// Leases and waiters belong to one loop, which does nothing slow. So a task whose image is already
// on the node never waits for a pull or a collection.
class DiskStore final : public Store {
 public:
  DiskStore(Runtime& runtime, StoreOptions options, Platform platform, std::string authorities)
      : parts_(runtime, std::move(options), std::move(platform), std::move(authorities)),
        loop_(runtime.NewLoop("images", LoopKind::kThread)),
        pulls_(runtime, "images-pull", kMostPullsAtOnce, kMostPullsPerRegistry),
        archives_(runtime, "images-archive", kMostArchivesAtOnce),
        removals_(runtime, "images-remove", 1) {}

  ~DiskStore() override {
    stop_.request_stop();
    // Drain the loop, because the releases of leases that were posted must reach the disk.
    Outcome<Status> drained;
    loop_->Post([&] {
      for (const auto& [key, job] : jobs_) job.pull->Cancel();
      drained.Set(Status::Ok());
    });
    (void)drained.Wait({});
    loop_->Stop();
    for (Workers* workers : {&pulls_, &parts_.downloads, &archives_, &removals_}) workers->Stop();
  }

  Status Start() {
    SWARM_RETURN_IF_ERROR(parts_.disk.Open());
    SWARM_RETURN_IF_ERROR(parts_.layers.Open());
    SWARM_RETURN_IF_ERROR(parts_.catalog.Open());
    loop_->Post([this] { CollectLater(); });
    return Status::Ok();
  }

  std::shared_ptr<void> Acquire(ImageRequest request, Function<void(std::string)> progress,
                                Function<void(Result<UnpackedImage>)> done) noexcept override {
    return Enqueue(std::move(request), Acquisition::kUnpacked, std::move(progress),
                   std::move(done));
  }

  std::shared_ptr<void> AcquirePacked(
      ImageRequest request, Function<void(std::string)> progress,
      Function<void(Result<UnpackedImage>)> done) noexcept override {
    return Enqueue(std::move(request), Acquisition::kPacked, std::move(progress), std::move(done));
  }

  std::shared_ptr<void> AcquireFromRegistry(
      ImageRequest request, Function<void(std::string)> progress,
      Function<void(Result<UnpackedImage>)> done) noexcept override {
    return Enqueue(std::move(request), Acquisition::kFromRegistry, std::move(progress),
                   std::move(done));
  }

  std::shared_ptr<void> AcquireCopy(ImageRequest request, std::vector<std::string> platforms,
                                    Function<void(Result<UnpackedImage>)> done) noexcept override {
    return Enqueue(std::move(request), Acquisition::kPacked, nullptr, std::move(done),
                   std::move(platforms));
  }

  void Prefetch(ImageRequest request, Function<void(Status)> done) noexcept override {
    loop_->Post([this, request = std::move(request), done = std::move(done)]() mutable {
      const ImagePtr present = parts_.catalog.LeasedBy(request.task_id);
      if (!present || !IsReady(*present, true)) return done(Status::Ok());
      const auto waiter = std::make_shared<Waiter>();
      waiter->request = std::move(request);
      const std::string& lease = waiter->request.task_id.insert(0, kPrefetchPrefix);
      waiter->prefetch = true;
      waiter->done = [done = std::move(done)](const Result<UnpackedImage>& image) mutable {
        done(image.status());
      };
      // Cancel any earlier prefetch for this task, because its service has changed again.
      FailWaitersOf(lease, {Code::kCancelled, "another image is wanted now"});
      Begin(waiter);
    });
  }

  std::optional<std::vector<std::string>> VolumesOf(
      const std::string& task_id, const std::string& manifest) const noexcept override {
    ImagePtr image = parts_.catalog.LeasedBy(task_id);
    if (!image) image = parts_.catalog.Get(manifest);
    if (!image) return std::nullopt;
    return image->configuration.container.volumes;
  }

  void Release(std::string_view task_id) noexcept override {
    if (!IsLeaseName(task_id)) return;
    std::string task(task_id);
    std::string manifest = parts_.catalog.Release(task);
    loop_->Post([this, task = std::move(task), manifest = std::move(manifest)] {
      // Release again, because an Acquire that was queued on the loop before this function may have
      // taken a lease for the task since the first release.
      parts_.catalog.Release(task);
      parts_.catalog.PersistRelease(task, manifest);
      for (const std::string& name : {task, std::string(kPrefetchPrefix) + task})
        FailWaitersOf(name, {Code::kCancelled, "the task has released it"});
    });
  }

  std::vector<std::string> Leases() const noexcept override { return parts_.catalog.Leases(); }
  std::shared_ptr<const ImageConfig> ConfigOfTask(
      const std::string& task_id) const noexcept override {
    const ImagePtr image = parts_.catalog.LeasedBy(task_id);
    if (!image) return nullptr;
    return {image, &image->configuration.container};
  }
  std::vector<ImageInfo> List() const noexcept override { return parts_.catalog.List(); }

  Result<ImageInfo> Find(std::string_view image) const noexcept override {
    SWARM_ASSIGN_OR_RETURN(const std::string full_name, FullName(image));
    if (auto found = parts_.catalog.Find(full_name)) return std::move(*found);
    return Status(Code::kNotFound, "image " + ShortName(full_name) + " not found");
  }

  Result<std::vector<std::string>> BlobsOf(std::string_view image) const noexcept override {
    SWARM_ASSIGN_OR_RETURN(const ImageInfo info, Find(image));
    std::vector<std::string> out = parts_.catalog.IndexesOf(info.manifest);
    if (const ImagePtr found = parts_.catalog.Get(info.manifest)) {
      for (std::string& digest : found->Digests()) out.push_back(std::move(digest));
    }
    for (const std::string& digest : parts_.catalog.BlobsOfIndex(info)) {
      if (!std::ranges::contains(out, digest)) out.push_back(digest);
    }
    return out;
  }

  Result<std::string> ReadBlob(std::string_view digest, std::uint64_t offset,
                               std::size_t size) const noexcept override {
    if (!registry::IsDigest(digest))
      return Status(Code::kInvalidArgument, "\"" + Printable(digest) + "\" is not a valid digest");
    return parts_.blobs.Read(digest, offset, size);
  }

  std::string TemporaryPath() noexcept override { return parts_.disk.TemporaryPath(); }
  Status CheckRoom(std::uint64_t bytes) const noexcept override {
    return parts_.disk.CheckRoom(bytes);
  }

  void Import(std::string path, std::string name,
              Function<void(Result<std::vector<ImageInfo>>)> done) noexcept override {
    archives_.Run(
        [this, path = std::move(path), name = std::move(name), done = std::move(done)]() mutable {
          done(ImportArchive(parts_, path, name, stop_.get_token()));
        });
  }

  void Export(std::string task_id, std::string tag, std::string path,
              Function<void(Status)> done) noexcept override {
    archives_.Run([this, task_id = std::move(task_id), tag = std::move(tag), path = std::move(path),
                   done = std::move(done)]() mutable {
      done(ExportArchive(parts_, task_id, tag, path, stop_.get_token()));
    });
  }

  void Tag(ImageInfo image, std::string name,
           Function<void(Result<ImageInfo>)> done) noexcept override {
    removals_.Run([this, image = std::move(image), name = std::move(name),
                   done = std::move(done)]() mutable { done(AddName(image, name)); });
  }

  void Remove(std::string image, bool force,
              Function<void(Result<Removed>)> done) noexcept override {
    removals_.Run([this, image = std::move(image), force, done = std::move(done)]() mutable {
      done(parts_.collector.Remove(image, force));
    });
  }

  void Prune(bool loaded, Function<void(Result<Removed>)> done) noexcept override {
    removals_.Run(
        [this, loaded, done = std::move(done)]() mutable { done(parts_.collector.Prune(loaded)); });
  }

 private:
  // [blocking]
  Result<ImageInfo> AddName(const ImageInfo& info, const std::string& name) {
    SWARM_ASSIGN_OR_RETURN(const std::string full_name, FullName(name));
    if (full_name.contains('@')) {
      return Status(Code::kInvalidArgument,
                    "the new name " + name + " has a digest; give it a tag");
    }
    // Pin the blobs before looking up the image, because a concurrent pull may collect the image to
    // make room.
    SWARM_ASSIGN_OR_RETURN(auto blobs, BlobsOf("image@" + info.manifest));
    const auto pin = parts_.collector.Pin(std::move(blobs));
    const std::vector<std::string> indexes = parts_.catalog.IndexesOf(info.manifest);
    const ImagePtr image = parts_.catalog.Get(info.manifest);
    if (!image) return Status(Code::kNotFound, "image " + info.id + " has been removed");
    SWARM_RETURN_IF_ERROR(parts_.catalog.Add(
        image, indexes, full_name, {info.digest, info.manifest, true, true, parts_.clock.Now()}));
    return Find(full_name);
  }

  std::shared_ptr<void> Enqueue(ImageRequest request, Acquisition how,
                                Function<void(std::string)> progress,
                                Function<void(Result<UnpackedImage>)> done,
                                std::vector<std::string> platforms = {}) {
    const auto waiter = std::make_shared<Waiter>();
    waiter->platforms = std::move(platforms);
    waiter->request = std::move(request);
    waiter->unpack = how == Acquisition::kUnpacked;
    waiter->registry_only = how == Acquisition::kFromRegistry;
    waiter->progress = std::move(progress);
    waiter->done = std::move(done);
    loop_->Post([this, waiter] { Begin(waiter); });
    // The handle does not own the callbacks, because they may own the handle.
    return {waiter.get(), [weak = std::weak_ptr(waiter)](Waiter*) {
              if (const WaiterPtr alive = weak.lock()) alive->cancelled = true;
            }};
  }

  void Begin(const WaiterPtr& waiter) {
    if (waiter->cancelled || stop_.stop_requested()) return;
    const ImageRequest& request = waiter->request;
    if (!IsLeaseName(request.task_id)) {
      return Fail(*waiter, {Code::kInvalidArgument,
                            "\"" + Printable(request.task_id) + "\" is not a task ID"});
    }
    const auto full_name = FullName(request.image);
    if (!full_name.ok()) return Finish(*waiter, full_name.status());
    const ImagePtr leased = parts_.catalog.LeasedBy(request.task_id);
    const bool must_resolve = waiter->registry_only || waiter->platforms.size() > 1;
    const ImagePtr image = leased || must_resolve ? leased : FindWithoutResolving(*full_name);
    if (image && IsReady(*image, waiter->unpack)) return Deliver(waiter, image);

    Pull::Request wanted{*full_name, request.registry_auth, waiter->unpack,
                         leased ? leased->manifest : ""};
    wanted.registry_only = waiter->registry_only;
    if (!leased) wanted.platforms = waiter->platforms;
    // The name whose resolution later tasks may reuse. It is empty if the pull does not ask other
    // nodes: for an existing lease, or with `registry_only`.
    const std::string resolved_name = leased || waiter->registry_only ? "" : *full_name;
    const auto silent = skip_registry_until_.find(*full_name);
    wanted.registry_recently_timed_out =
        silent != skip_registry_until_.end() && parts_.clock.SteadyNow() < silent->second;
    const std::string key = wanted.full_name + (wanted.unpack ? " 1 " : " 0 ") + wanted.manifest +
                            (wanted.registry_only ? " 1 " : " 0 ") +
                            base::Join(wanted.platforms, ",") + " " + wanted.registry_auth;
    Job& job = jobs_[key];
    job.waiters.push_back(waiter);
    if (job.pull) return ChooseTaskForPeers(job);
    job.pull = std::make_shared<Pull>(parts_, std::move(wanted));
    ChooseTaskForPeers(job);
    pulls_.Run(
        [this, key, pull = job.pull, resolved_name]() mutable {
          Result<ImagePtr> result = pull->Run();
          loop_->Post(
              [this, key, pull = std::move(pull), resolved_name, result = std::move(result)] {
                OnPulled(key, *pull, resolved_name, result);
              });
        },
        full_name->substr(0, full_name->find('/')));
    if (!ticker_) ticker_ = loop_->After(kFirstProgress, [this] { Tick(); });
  }

  // Returns the node's image of that name, or null if the name must be resolved first.
  ImagePtr FindWithoutResolving(const std::string& full_name) const {
    const auto own = parts_.catalog.Find(full_name);
    if (!own) return nullptr;
    const auto answered = resolved_until_.find(full_name);
    const bool certain =
        full_name.contains('@') ||
        (answered != resolved_until_.end() && parts_.clock.SteadyNow() < answered->second) ||
        (!parts_.options.peers && (own->loaded || parts_.options.pull != PullPolicy::kAlways));
    return certain ? parts_.catalog.Get(own->manifest) : nullptr;
  }

  bool IsReady(const Image& image, bool unpack) const {
    if (unpack)
      return parts_.layers.PathsOf(image.chain_ids) &&
             RankOn(parts_.platform, image.configuration.platform);
    return std::all_of(image.layers.begin(), image.layers.end(),
                       [this](const Descriptor& layer) { return parts_.blobs.Has(layer.digest); });
  }

  // Handles the end of a pull. `answered` is the name that the pull has resolved, and may be empty.
  void OnPulled(const std::string& key, Pull& pull, const std::string& answered,
                const Result<ImagePtr>& image) {
    const auto found = jobs_.find(key);
    if (found == jobs_.end() || found->second.pull.get() != &pull) return;
    const std::vector<WaiterPtr> waiters = std::move(found->second.waiters);
    jobs_.erase(found);
    if (image.ok() && !answered.empty()) {
      const SteadyTime now = parts_.clock.SteadyNow();
      const auto is_over = [now](const auto& entry) { return entry.second <= now; };
      std::erase_if(resolved_until_, is_over);
      std::erase_if(skip_registry_until_, is_over);
      // Skip only the registry. Other nodes are still asked, because a user may load an image of
      // that name on one of them.
      if (pull.registry_timed_out()) skip_registry_until_[answered] = now + kReuseAfterTimeout;
      resolved_until_[answered] =
          now + (pull.peers_timed_out() ? kReuseAfterTimeout : parts_.options.reuse_answer_for);
    }
    for (const WaiterPtr& waiter : waiters) {
      if (image.ok())
        Deliver(waiter, *image, &pull);
      else
        Fail(*waiter, image.status());
    }
  }

  void Deliver(const WaiterPtr& waiter, ImagePtr image, Pull* pull = nullptr) {
    if (waiter->cancelled) return;
    const std::string& task = waiter->request.task_id;
    if (ImagePtr leased = parts_.catalog.LeasedBy(task)) image = std::move(leased);
    Status result = parts_.catalog.Lease(task, image->manifest);
    if (pull != nullptr) pull->Unpin();
    // A prefetch releases its lease at once. The lease has marked the image as just used, which
    // delays its collection.
    if (waiter->prefetch) parts_.catalog.PersistRelease(task, parts_.catalog.Release(task));
    const auto layers =
        waiter->unpack ? parts_.layers.PathsOf(image->chain_ids) : std::vector<std::string>();
    if (result.ok() && layers) {
      return Finish(*waiter, UnpackedImage{image->config.digest, image->configuration.container,
                                           *layers, image->manifest});
    }
    // The image was removed just before the lease was taken.
    if (result.ok()) result = {Code::kNotFound, "it has been removed"};
    if (result.code() == Code::kNotFound && ++waiter->attempts < 3) return Begin(waiter);
    Fail(*waiter, result);
  }

  static void Finish(Waiter& waiter, Result<UnpackedImage> result) {
    if (!waiter.cancelled.exchange(true)) waiter.done(std::move(result));
  }

  static void Fail(Waiter& waiter, const Status& why) {
    Finish(waiter, why.WithContext("image " + Printable(waiter.request.image, 400)));
  }

  void FailWaitersOf(const std::string& task, const Status& why) {
    for (const auto& [key, job] : jobs_) {
      for (const WaiterPtr& waiter : job.waiters) {
        if (waiter->request.task_id == task) Fail(*waiter, why);
      }
    }
    DropCancelled();
  }

  // Chooses the task on whose behalf other nodes are asked. It avoids prefetches: a prefetch uses
  // the id of the old task, which other nodes refuse once that task has exited.
  static void ChooseTaskForPeers(const Job& job) {
    const auto needs = std::ranges::find(job.waiters, false, &Waiter::prefetch);
    const ImageRequest& request = (needs == job.waiters.end() ? job.waiters[0] : *needs)->request;
    job.pull->AskPeersFor({request.task_id, request.image});
  }

  void DropCancelled() {
    for (auto at = jobs_.begin(); at != jobs_.end();) {
      Job& job = at->second;
      std::erase_if(job.waiters, [](const WaiterPtr& waiter) { return waiter->cancelled.load(); });
      if (job.waiters.empty()) {
        job.pull->Cancel();
        at = jobs_.erase(at);
        continue;
      }
      ChooseTaskForPeers(job);
      ++at;
    }
  }

  void Tick() {
    DropCancelled();
    for (const auto& [key, job] : jobs_) {
      const std::string text = job.pull->Progress();
      for (const WaiterPtr& waiter : job.waiters) {
        if (waiter->cancelled || !waiter->progress ||
            std::exchange(waiter->last_progress, text) == text)
          continue;
        waiter->progress(text);
      }
    }
    ticker_ = jobs_.empty() ? nullptr : loop_->After(kProgressPeriod, [this] { Tick(); });
  }

  // Collects periodically, not just at pulls, because containers and logs fill the disk too.
  void CollectLater() {
    collection_ = loop_->After(kCollectionPeriod, [this] {
      removals_.Run([this] {
        parts_.collector.Collect(0);
        loop_->Post([this] { CollectLater(); });
      });
    });
  }

  Parts parts_;
  std::stop_source stop_;
  const std::unique_ptr<Loop> loop_;
  Workers pulls_;
  Workers archives_;
  Workers removals_;
  // These members are used only on the loop.
  std::map<std::string, Job> jobs_;
  // For each full image name, the time until which its last resolution is reused.
  std::map<std::string, SteadyTime> resolved_until_;
  // For each full image name whose registry has timed out, how long that registry is skipped.
  std::map<std::string, SteadyTime> skip_registry_until_;
  std::unique_ptr<Timer> ticker_;
  std::unique_ptr<Timer> collection_;
};

}  // namespace

Result<std::unique_ptr<Store>> Store::Open(Runtime& runtime, StoreOptions options) {
  if (options.parallel_downloads == 0)
    return Status(Code::kInvalidArgument, "at least one download must be allowed at a time");
  if (options.collect_above_percent < 100 &&
      options.collect_down_to_percent > options.collect_above_percent) {
    return Status(
        Code::kInvalidArgument,
        "the disk usage at which image cleanup stops is above the usage at which it starts");
  }
  if (!options.log) options.log = [](const std::string&) {};
  SWARM_ASSIGN_OR_RETURN(options.helper,
                         companion::FindProgram(runtime.files(), kHelperName, options.helper));
  SWARM_ASSIGN_OR_RETURN(Platform platform, options.platform.empty()
                                                ? MachinePlatform()
                                                : ParsePlatform(options.platform));
  SWARM_ASSIGN_OR_RETURN(std::string authorities,
                         registry::ReadAuthorities(runtime.files(), options.authorities));
  auto store = std::make_unique<DiskStore>(runtime, std::move(options), std::move(platform),
                                           std::move(authorities));
  SWARM_RETURN_IF_ERROR(store->Start());
  return std::unique_ptr<Store>(std::move(store));
}

}  // namespace swarm::images
