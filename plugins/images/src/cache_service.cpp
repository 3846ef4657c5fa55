#include "cache_service.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "catalog.h"
#include "conditions/faults.h"
#include "directory.h"
#include "images/project_copy.h"
#include "model/service.h"
#include "pin_keeper.h"
#include "pin_rules.h"
#include "prefetcher.h"
#include "registry/reference.h"
#include "relay.h"
#include "removal.h"
#include "service/image_pins.h"
#include "stack_facts.h"
#include "swarm/rpc_typed.h"
#include "swarm/times.h"
#include "swarmd/v1/images.calls.h"
#include "tag_lookup.h"

namespace swarm::image_sharing {
namespace {

// For this long, a new leader cannot be sure that no node has a blob, as nodes are still
// connecting.
constexpr Duration kWarmUp = std::chrono::seconds(20);
// A worker's reports make a manager ask a registry at most this often for one name.
constexpr Duration kPullInterval = std::chrono::seconds(10);
constexpr Duration kCopySweepInterval = std::chrono::minutes(30);
constexpr Duration kEngineSweepInterval = std::chrono::minutes(1);
constexpr Duration kPublishPoll = std::chrono::milliseconds(20);
constexpr std::size_t kWorkersToTry = 4;
// This many records fit into one transaction.
constexpr std::size_t kMaxRecoveredPerTransaction = 100;

class CacheService final : public ComponentLogic {
 public:
  CacheService(ComponentContext& context, InstanceContext& host)
      : context_(context),
        self_(host.node().node_id),
        forced_(host.node().force_new_cluster),
        started_(context.SteadyNow()),
        directory_(context,
                   [this](const std::string& node, bool first) { OnInventory(node, first); }),
        relay_(context, directory_),
        prefetcher_(context, directory_),
        lookup_(context, host),
        data_(service_data::FindCatalog(host)),
        pins_(context, {[this](const std::string& name) { return FindTrustedImage(name); },
                        std::bind_front(&TagLookup::Ask, &lookup_)}),
        handlers_(host.router()) {}

  void Begin(const ViewPtr& view) override {
    restore_ = LastRestoreOrForcedStart(*view);
    if (forced_) restore_ = backup::RestoreRecord{context_.Now(), view->index().value()};
    ReloadCatalog();
    pins_.Begin(*view);
    Tick();
    if (const Status registered = Register(); !registered.ok()) {
      context_.logger().Error("images are not shared", {{"error", registered.message()}});
    }
  }

  void OnCommit(const Commit& commit) override {
    bool catalog_changed = false;
    for (const Event& event : commit.events) {
      if (event.table == Table::kNode) {
        const std::string& node = event.As<pb::Node>()->id();
        directory_.Review(node);
        if (event.change == Change::kRemove) pulls_.erase(node);
      } else if (event.table == Table::kService) {
        prefetcher_.OnService(event);
        pins_.OnService(event);
      } else if (event.table == Table::kResource) {
        catalog_changed |= event.As<pb::Resource>()->kind() == kImageKind;
      }
    }
    if (catalog_changed) ReloadCatalog();
    pins_changed_ |= !services::kImagePins.Changed(commit).empty();
  }

 private:
  struct OrderedPull {
    std::string digest;
    SteadyTime time;
  };
  // A call of PublishImages that waits until managers have copied the images.
  struct Publication {
    api::LoadImagesResponse response;
    UnaryReply reply;
    SteadyTime earliest;
    SteadyTime latest;
  };

  template <class Request, class Response>
  Status Serve(UnaryMethod<Request, Response> method,
               void (CacheService::*handle)(const CallContext&, const Request&, UnaryReply)) {
    return handlers_.Add(method,
                         context_.Bind([this, handle](const CallContextPtr& call,
                                                      const std::shared_ptr<const Request>& request,
                                                      UnaryReply reply) {
                           (this->*handle)(*call, *request, std::move(reply));
                         }));
  }

  Status Register() {
    SWARM_RETURN_IF_ERROR(Serve(api::ImageCache::kPinImage, &CacheService::Pin));
    SWARM_RETURN_IF_ERROR(Serve(api::ImageCache::kResolveImage, &CacheService::Resolve));
    SWARM_RETURN_IF_ERROR(Serve(api::ImageCache::kCheckLeases, &CacheService::CheckLeases));
    SWARM_RETURN_IF_ERROR(Serve(api::ImageCache::kPublishImages, &CacheService::Publish));
    SWARM_RETURN_IF_ERROR(Serve(api::ImageCache::kListImages, &CacheService::List));
    SWARM_RETURN_IF_ERROR(Serve(api::ImageCache::kRemoveImage, &CacheService::Remove));
    SWARM_RETURN_IF_ERROR(Serve(api::ImageCache::kPruneImages, &CacheService::Prune));
    const auto read = [this](ServerStreamPtr stream, const auto& request) {
      Read(std::move(stream), *request);
    };
    SWARM_RETURN_IF_ERROR(handlers_.Add(api::ImageCache::kReadBlob, context_.Bind(read)));
    const auto open = [this](ServerStreamPtr stream) { directory_.Open(std::move(stream)); };
    return handlers_.Add(api::ImageCache::kSession, context_.Bind(open));
  }

  void Tick() {
    directory_.Tick();
    relay_.Tick();
    if (std::exchange(forced_, false)) {
      context_.Update(&RecordForcedStart, [this](const Status& status) { forced_ = !status.ok(); });
    }
    for (const std::string& node : std::exchange(nodes_needing_pulls_, {})) OrderPulls(node);
    for (const std::string& manager : std::exchange(not_recovered_, {})) OrderKeep(manager);
    if (std::exchange(pins_changed_, false) && FindDisplaced() != displaced_) ReloadCatalog();
    FreeDiskSpace();
    FreeDiskSpaceOfEngines();
    RemoveUnusedCopies();
    tick_ = context_.loop().After(kHeartbeatInterval, [this] { Tick(); });
  }

  static bool IsShortOfSpace(const std::string& node_id, const Reader& reader) {
    const auto node = reader.Get<pb::Node>(node_id);
    const auto held = node ? conditions::Of(*node) : conditions::Messages();
    return held.contains(conditions::kLowDiskSpace) || held.contains(conditions::kDiskFull);
  }

  // A node's own store collects its garbage by itself, but an engine does not.
  void FreeDiskSpaceOfEngines() {
    if (context_.SteadyNow() < next_engine_sweep_) return;
    next_engine_sweep_ = context_.SteadyNow() + kEngineSweepInterval;
    const ViewPtr view = context_.Read();
    std::vector<std::string> nodes = directory_.Nodes();
    std::erase_if(nodes, [&](const std::string& id) {
      return !directory_.HasEngine(id) || !IsShortOfSpace(id, *view);
    });
    if (!nodes.empty())
      ExecuteRemoval(PlanEnginePrune(nodes, *view), [](const Result<Payload>&) {});
  }

  // Frees space on managers, each of which holds every loaded image. Removes one old tag at a time,
  // until no manager is short of disk space.
  void FreeDiskSpace() {
    const ViewPtr view = context_.Read();
    const auto is_short = [&view](const std::string& id) { return IsShortOfSpace(id, *view); };
    if (std::ranges::none_of(directory_.managers(), is_short)) return;
    Removal removal = PlanOldestTag(catalog_, directory_, *view);
    if (removal.withdrawn.empty()) return;
    context_.logger().Warn("removing an old loaded image, because a manager is short of disk space",
                           {{"image", removal.withdrawn.front()}});
    ExecuteRemoval(std::move(removal), [](const Result<Payload>&) {});
  }

  void RemoveUnusedCopies() {
    if (context_.SteadyNow() < next_copy_sweep_) return;
    next_copy_sweep_ = context_.SteadyNow() + kCopySweepInterval;
    Removal removal = PlanUnusedCopies(catalog_, directory_, *context_.Read(), &unused_copies_);
    if (removal.withdrawn.empty() && removal.orders.empty()) return;
    ExecuteRemoval(std::move(removal), [](const Result<Payload>&) {});
  }

  // --- copies on managers ---

  void ReloadCatalog() {
    catalog_ = ReadCatalog(*context_.Read());
    displaced_ = FindDisplaced();
    for (const std::string& manager : directory_.managers()) OrderKeep(manager);
  }

  // Returns the displaced images: services are pinned to them, but their tags now point to a newly
  // loaded image. Each is a full name with a digest.
  std::set<std::string> FindDisplaced() const {
    std::set<std::string> out;
    if (catalog_.empty()) return out;
    services::ForEachPinnedImage(*context_.Read(), [&](const pb::ServiceSpec& spec) {
      const std::string& image = spec.task().container().image();
      const auto pinned = images::FullName(image);
      const auto tag = images::FullName(registry::WithoutDigest(image));
      const auto loaded = tag.ok() ? catalog_.find(*tag) : catalog_.end();
      if (pinned.ok() && loaded != catalog_.end() && !NameMatches(*pinned, loaded->second))
        out.insert(*pinned);
    });
    return out;
  }

  // After a restore, adds to the catalog the images that the manager got after the backup. Returns
  // whether there are such images.
  bool RecoverImages(const std::string& manager) {
    if (recovering_.contains(manager)) return true;
    const ViewPtr view = context_.Read();
    std::vector<api::Image> lost;
    for (const api::Image& image : directory_.ImagesOf(manager)) {
      if (lost.size() < kMaxRecoveredPerTransaction && IsLostByRestore(*view, image, restore_))
        lost.push_back(image);
    }
    if (lost.empty()) return false;
    recovering_.insert(manager);
    context_.Update(
        [lost, restore = restore_](Transaction& tx) {
          for (const api::Image& image : lost) {
            if (IsLostByRestore(tx, image, restore)) SWARM_RETURN_IF_ERROR(AddToCatalog(tx, image));
          }
          return Status::Ok();
        },
        [this, manager, lost](const Status& status) {
          recovering_.erase(manager);
          if (!status.ok()) {
            not_recovered_.insert(manager);
            return;
          }
          for (const api::Image& image : lost) {
            context_.logger().Info("kept an image that the restored state did not name",
                                   {{"image", image.name()}, {"node.id", manager}});
          }
          ReloadCatalog();
        });
    return true;
  }

  void OrderKeep(const std::string& manager) {
    // A Keep order lists the images that a manager must keep. On the session's first such order,
    // the manager deletes all other copies, so wait until it has reported what it has.
    if (!directory_.HasReported(manager)) return;
    if (restore_ && managers_awaiting_keep_.contains(manager)) {
      if (RecoverImages(manager)) return;
      // Another manager's images may have been added to the store a moment ago.
      catalog_ = ReadCatalog(*context_.Read());
    }
    managers_awaiting_keep_.erase(manager);
    api::ImageOrder order;
    auto* keep = order.mutable_keep();
    for (const auto& [name, image] : catalog_) *keep->add_images() = image;
    for (const std::string& name : displaced_) {
      const api::Image* held = directory_.Find(manager, name);
      if (held == nullptr) continue;
      api::Image& kept = *keep->add_images() = *held;
      kept.set_name(name);
    }
    directory_.Send(manager, std::move(order));
  }

  void OnInventory(const std::string& node, bool first) {
    if (first && directory_.managers().contains(node)) {
      managers_awaiting_keep_.insert(node);
      OrderKeep(node);
      pulls_.erase(node);
      for (std::string& other : directory_.Nodes()) nodes_needing_pulls_.insert(std::move(other));
    }
    // Remove the loaded names that left the catalog while the node was away. They would hide the
    // registry's images of the same names.
    const ViewPtr view = context_.Read();
    if (!recovering_.empty()) catalog_ = ReadCatalog(*view);
    api::ImageOrder order;
    for (const api::Image& image : directory_.ImagesOf(node)) {
      if (image.loaded() && !image.loaded_here() && !image.name().empty() &&
          PinnedDigest(image.name()).empty() && !catalog_.contains(image.name()) &&
          !IsLostByRestore(*view, image, restore_)) {
        order.mutable_remove()->add_images(image.name());
      }
    }
    if (order.has_remove()) directory_.Send(node, std::move(order));
    OrderPulls(node);
  }

  // Orders the managers to pull the images of the node's tasks from the registry too, because a
  // worker is not trusted to say what a tag means.
  void OrderPulls(const std::string& node) {
    if (directory_.ImagesOf(node).empty()) return;
    const SteadyTime now = context_.SteadyNow();
    for (const auto& [name, task] : ImagesOfTasks(node, *context_.Read())) {
      const api::Image* image = directory_.Find(node, name);
      if (image == nullptr || image->loaded() || catalog_.contains(name)) continue;
      for (const std::string& manager : directory_.managers()) {
        const api::Image* copy = directory_.Find(manager, name);
        if (copy != nullptr && copy->digest() == image->digest()) continue;
        const auto [last, fresh] = pulls_[manager].try_emplace(name);
        if (last->second.digest == image->digest()) continue;
        if (!fresh && now - last->second.time < kPullInterval) {
          nodes_needing_pulls_.insert(node);
          continue;
        }
        last->second = {image->digest(), now};
        const pb::ContainerSpec& container = task->spec->container();
        api::ImageOrder order;
        order.mutable_pull()->set_image(container.image());
        order.mutable_pull()->set_registry_auth(container.pull_options().registry_auth());
        directory_.Send(manager, std::move(order));
      }
    }
  }

  // --- calls of nodes ---

  // Returns the full name of the image if the caller may have it.
  Result<std::string> Authorize(const CallContext& call, const api::WantedImage& wanted) const {
    const ViewPtr view = context_.Read();
    if (IsManager(call, *view)) return images::FullName(wanted.image());
    std::string_view id = images::TaskOfLease(wanted.task_id());
    const bool prefetch = id.starts_with(images::kPrefetchPrefix);
    if (prefetch) id.remove_prefix(images::kPrefetchPrefix.size());
    if (const TaskPtr task = view->GetTask(id); task && task->node_id == call.caller()->node_id) {
      for (const auto& [target, copy] : model::Of(*task).MembersOf(option::kCopy)) {
        if (copy == wanted.image()) return images::FullName(copy);
      }
      const std::string& image = task->spec->container().image();
      const bool is_pinned =
          !prefetch && wanted.image() != image &&
          wanted.image() == registry::WithDigest(image, SharedDigestOf(*view, *task));
      if (!prefetch) return images::FullName(is_pinned ? wanted.image() : image);
      const auto service = ServiceToPrefetch(*task, *view);
      if (service && service->spec().task().container().image() == wanted.image())
        return images::FullName(wanted.image());
    }
    return Status(Code::kPermissionDenied, "a worker gets only the images of its own tasks");
  }

  // Returns the image of that name from the catalog or a manager, or from any node if the name has
  // a digest. Returns null otherwise.
  const api::Image* FindTrustedImage(const std::string& name) const {
    if (const auto loaded = catalog_.find(name); loaded != catalog_.end()) return &loaded->second;
    const std::string_view pinned = PinnedDigest(name);
    const api::Image* newest = nullptr;
    for (const std::string& manager : directory_.managers()) {
      const api::Image* image = directory_.Find(manager, name);
      if (image == nullptr || (image->loaded() && pinned.empty())) continue;
      if (!newest || ToWallTime(image->named_at()) > ToWallTime(newest->named_at())) newest = image;
    }
    if (newest != nullptr || pinned.empty()) return newest;
    const NodeIds& holders = directory_.Holders(pinned);
    return holders.empty() ? nullptr : directory_.Find(*holders.begin(), name);
  }

  void Pin(const CallContext& call, const api::PinImageRequest& request, UnaryReply reply) {
    pins_.Pin(call.caller()->node_id, IsManager(call, *context_.Read()), request, std::move(reply));
  }

  void Resolve(const CallContext& call, const api::ResolveImageRequest& request, UnaryReply reply) {
    const auto name = Authorize(call, request.wanted());
    if (!name.ok()) return reply(name.status());
    last_resolved_ = context_.SteadyNow();
    const api::Image* image = FindTrustedImage(*name);
    if (image == nullptr) {
      return reply(Status(Code::kNotFound, "the cluster has no image " + images::ShortName(*name)));
    }
    api::ResolveImageResponse response;
    *response.mutable_image() = *image;
    if (const std::string_view pinned = PinnedDigest(*name); !pinned.empty()) {
      // The image may come from a worker's report, so trust only the digest.
      response.mutable_image()->Clear();
      response.mutable_image()->set_digest(std::string(pinned));
      const bool of_manager = std::ranges::any_of(directory_.managers(), [&](const auto& id) {
        return directory_.Find(id, *name) == image;
      });
      if (of_manager) response.mutable_image()->set_id(image->id());
      response.mutable_image()->set_loaded(of_manager &&
                                           (image->loaded() || displaced_.contains(*name)));
    }
    reply(Payload::Of(std::move(response)));
  }

  // Adds the nodes from which a blob may be read. Prefers the leader's own node, which needs no
  // hop, and then the other managers, which are more trusted. The choice of workers differs per
  // task, so that one worker with damaged blobs does not fail all tasks.
  void AddSources(std::string_view key, const std::string& name, const std::string& caller,
                  const std::string& task_id, std::deque<Relay::Source>* sources) const {
    const NodeIds& holders = directory_.Holders(key);
    const auto add = [&](const std::string& node) {
      if (node == caller || !holders.contains(node)) return;
      std::string digest(key);
      if (key == name) digest = directory_.Find(node, name)->digest();
      const bool known = std::ranges::any_of(*sources, [&](const Relay::Source& source) {
        return source.node == node && source.image == digest;
      });
      if (!known) sources->push_back({node, std::move(digest)});
    };
    add(self_);
    for (const std::string& manager : directory_.managers()) add(manager);
    const std::size_t enough = sources->size() + kWorkersToTry;
    auto next = holders.lower_bound(task_id);
    for (std::size_t i = 0; i < holders.size() && sources->size() < enough; ++i, ++next) {
      if (next == holders.end()) next = holders.begin();
      add(*next);
    }
  }

  void Read(ServerStreamPtr stream, const api::ReadBlobRequest& request) {
    const auto name = Authorize(*stream->context(), request.wanted());
    if (!name.ok()) return stream->Finish(name.status());
    if (!registry::IsDigest(request.digest())) {
      return stream->Finish({Code::kInvalidArgument, "a blob must be named by its digest"});
    }
    const std::string caller = stream->context()->caller()->node_id;
    const std::string& task_id = request.wanted().task_id();
    Relay::Transfer transfer{std::move(stream), request.digest(), request.offset(), {}, {}};
    if (const std::string_view pinned = PinnedDigest(*name); !pinned.empty()) {
      AddSources(pinned, *name, caller, task_id, &transfer.sources);
    } else {
      if (const api::Image* image = FindTrustedImage(*name)) {
        AddSources(image->digest(), *name, caller, task_id, &transfer.sources);
      }
      // The caller verifies the blob, so it may come from any node that has an image of that name.
      AddSources(*name, *name, caller, task_id, &transfer.sources);
    }
    const bool sure = !transfer.sources.empty() || context_.SteadyNow() - started_ >= kWarmUp;
    transfer.failure = {sure ? Code::kNotFound : Code::kUnavailable,
                        "no node that is up has blob " + request.digest() + " of image " +
                            images::ShortName(*name)};
    relay_.Add(std::move(transfer));
  }

  void CheckLeases(const CallContext& call, const api::CheckLeasesRequest& request,
                   UnaryReply reply) {
    const ViewPtr view = context_.Read();
    api::CheckLeasesResponse response;
    for (const std::string& id : request.task_ids()) {
      const TaskPtr task = view->GetTask(images::TaskOfLease(id));
      if (!task || task->node_id != call.caller()->node_id) response.add_gone(id);
    }
    reply(Payload::Of(std::move(response)));
  }

  // --- calls for operators ---

  void Publish(const CallContext& call, const api::PublishImagesRequest& request,
               UnaryReply reply) {
    if (!IsManager(call, *context_.Read())) {
      return reply(Status(Code::kPermissionDenied, "only a manager can publish images"));
    }
    api::LoadImagesResponse response;
    std::vector<api::Image> named;
    std::size_t total = catalog_.size();
    for (const api::Image& image : request.images()) {
      if (!IsWellFormed(image)) {
        return reply(Status(Code::kInvalidArgument, "an image has a malformed name or digest"));
      }
      *response.add_images() = image;
      if (image.name().empty()) {
        response.add_warnings("image " + image.id() + " has no name; set a name with --name");
        continue;
      }
      named.push_back(image);
      WarnOfLostPlatforms(image, &response);
      total += catalog_.contains(image.name()) ? 0 : 1;
    }
    if (std::cmp_greater(total, kMaxImages)) {
      return reply(Status(Code::kResourceExhausted,
                          "a cluster can have " + std::to_string(kMaxImages) +
                              " loaded images; remove some with `swarmctl image prune --all`"));
    }
    context_.Update(
        [named = std::move(named), extended = request.extended()](Transaction& tx) {
          const Catalog before = extended.empty() ? Catalog() : ReadCatalog(tx);
          for (const api::Image& image : named) {
            if (before.contains(image.name()) && std::ranges::count(extended, image.name()) > 0)
              SWARM_RETURN_IF_ERROR(FollowExtendedTag(tx, before.at(image.name()), image));
            SWARM_RETURN_IF_ERROR(AddToCatalog(tx, image));
          }
          return Status::Ok();
        },
        [this, response = std::move(response),
         reply = std::move(reply)](const Status& status) mutable {
          if (!status.ok()) return reply(status);
          ReloadCatalog();
          // Delay the reply until the nodes' cached resolutions have expired, so that a later task
          // gets the new image.
          const SteadyTime earliest =
              last_resolved_ ? *last_resolved_ + kAnswerLifetime + kAnswerLifetime / 4 : started_;
          publications_.push_back({std::move(response), std::move(reply), earliest,
                                   context_.SteadyNow() + kCopyTimeout});
          AnswerPublications();
        });
  }

  void WarnOfLostPlatforms(const api::Image& image, api::LoadImagesResponse* response) const {
    const auto before = catalog_.find(image.name());
    if (before == catalog_.end() || image.platforms().empty()) return;
    std::vector<std::string> lost;
    std::ranges::set_difference(before->second.platforms(), image.platforms(),
                                std::back_inserter(lost));
    if (lost.empty()) return;
    response->add_warnings("the new version of image " + images::ShortName(image.name()) +
                           " lacks " + base::Join(lost, ", ") +
                           "; such nodes start no tasks of it until you load an archive for them");
  }

  std::size_t CopiesOf(const api::Image& image) const {
    // A manager may have fetched only its own platform so far, for a task.
    const auto is_whole = [&image](const api::Image& copy) {
      return (copy.digest() == image.digest() || copy.manifest() == image.digest()) &&
             std::max(copy.platforms_size(), 1) >= image.platforms_size();
    };
    return std::ranges::count_if(directory_.managers(), [&](const std::string& id) {
      return std::ranges::any_of(directory_.ImagesOf(id), is_whole);
    });
  }

  void AnswerPublications() {
    const SteadyTime now = context_.SteadyNow();
    const auto managers = context_.Read()->Find<pb::Node>(By::Role(pb::MANAGER));
    const std::size_t wanted = managers.ok() && managers->size() > 1 ? 2 : 1;
    const std::size_t possible = std::clamp<std::size_t>(directory_.managers().size(), 1, wanted);
    for (Publication& one : std::exchange(publications_, {})) {
      const auto lacks = [&](std::size_t copies) {
        return std::ranges::any_of(one.response.images(), [&](const api::Image& image) {
          return !image.name().empty() && CopiesOf(image) < copies;
        });
      };
      if (now < one.earliest || (lacks(possible) && now < one.latest)) {
        publications_.push_back(std::move(one));
        continue;
      }
      if (lacks(wanted)) {
        one.response.add_warnings(
            "no second manager has a copy yet; `swarmctl image ls` shows the copies");
      }
      one.reply(Payload::Of(std::move(one.response)));
    }
    if (publications_.empty()) return;
    publish_poll_ = context_.loop().After(kPublishPoll, [this] { AnswerPublications(); });
  }

  void List(const CallContext&, const api::ListImagesRequest& request, UnaryReply reply) {
    api::ListImagesResponse response;
    for (api::Image& image : ListAll(catalog_, directory_)) {
      *response.add_images() = std::move(image);
    }
    response.set_pins_tags(true);
    response.set_has_nodes_without_pins(HasNodeWithoutPins(*context_.Read()));
    if (request.stack().empty()) return reply(Payload::Of(std::move(response)));
    ReplyWithStackFacts({context_, directory_, lookup_, data_}, request, std::move(response),
                        std::move(reply));
  }

  void Remove(const CallContext&, const api::RemoveImageRequest& request, UnaryReply reply) {
    auto removal = PlanRemove(request, catalog_, directory_, *context_.Read());
    if (!removal.ok()) return reply(removal.status());
    ExecuteRemoval(*std::move(removal), std::move(reply));
  }

  void Prune(const CallContext&, const api::PruneImagesRequest& request, UnaryReply reply) {
    ExecuteRemoval(PlanPrune(request, catalog_, directory_, *context_.Read()), std::move(reply));
  }

  // Collects the nodes' answers to a removal.
  struct Outcome {
    UnaryReply reply;
    std::size_t open = 0;
    std::set<std::string> names = {};
    std::set<std::string> ids = {};
    api::RemoveImagesResponse response = {};

    void EndOne() {
      if (--open > 0) return;
      response.mutable_names()->Assign(names.begin(), names.end());
      response.mutable_ids()->Assign(ids.begin(), ids.end());
      reply(Payload::Of(std::move(response)));
    }
  };

  void ExecuteRemoval(Removal removal, UnaryReply reply) {
    TransactionFn withdraw = [names = removal.withdrawn, restore = restore_](Transaction& tx) {
      return RemoveFromCatalog(tx, names, restore);
    };
    context_.Update(std::move(withdraw), [this, removal = std::move(removal),
                                          reply = std::move(reply)](const Status& status) mutable {
      if (!status.ok()) return reply(status);
      // Reloading sends Keep orders, so managers release their leases on the images before they get
      // the order to remove them.
      ReloadCatalog();
      const auto outcome =
          std::make_shared<Outcome>(Outcome{std::move(reply), removal.orders.size() + 1});
      outcome->names.insert(removal.withdrawn.begin(), removal.withdrawn.end());
      for (auto& [node, order] : removal.orders) {
        directory_.Send(node, std::move(order), [this, outcome, id = node](const auto& answer) {
          AddAnswer(id, answer, *outcome);
          outcome->EndOne();
        });
      }
      outcome->EndOne();
    });
  }

  void AddAnswer(const std::string& node,
                 const Result<std::shared_ptr<const Directory::Reply>>& answer, Outcome& outcome) {
    const auto warn = [&](const std::string& text) {
      outcome.response.add_warnings("node " + NameOfNode(node, *context_.Read()) +
                                    " may have kept images: " + text);
    };
    if (!answer.ok()) return warn(answer.status().message());
    const api::RemoveImagesResponse& removed = (*answer)->removed();
    outcome.names.insert(removed.names().begin(), removed.names().end());
    outcome.ids.insert(removed.ids().begin(), removed.ids().end());
    outcome.response.set_freed_bytes(outcome.response.freed_bytes() + removed.freed_bytes());
    if (!removed.warnings().empty()) warn(removed.warnings(0));
  }

  ComponentContext& context_;
  const std::string self_;
  bool forced_;  // a start with --force-new-cluster is not yet recorded in the store
  const SteadyTime started_;
  std::optional<backup::RestoreRecord> restore_;
  NodeIds managers_awaiting_keep_;  // managers whose session has had no Keep order yet
  NodeIds recovering_;              // managers for which RecoverImages is writing to the catalog
  NodeIds not_recovered_;           // managers for which that write has failed
  Catalog catalog_;
  Directory directory_;
  Relay relay_;
  Prefetcher prefetcher_;
  TagLookup lookup_;
  const service_data::Catalog& data_;
  PinKeeper pins_;
  bool pins_changed_ = false;
  // The last result of FindDisplaced. Managers keep these images too.
  std::set<std::string> displaced_;
  std::map<std::string, std::map<std::string, OrderedPull>> pulls_;  // by manager and name
  std::set<std::string> nodes_needing_pulls_;  // nodes whose images managers may still have to pull
  std::optional<SteadyTime> last_resolved_;
  std::vector<Publication> publications_;
  std::unique_ptr<Timer> publish_poll_;
  std::set<std::string> unused_copies_;  // digests; see PlanUnusedCopies
  SteadyTime next_copy_sweep_;
  SteadyTime next_engine_sweep_;
  std::unique_ptr<Timer> tick_;
  Handlers handlers_;
};

}  // namespace

Result<std::unique_ptr<Instance>> CreateCacheService(InstanceContext& host) {
  return MakeComponent(
      host, {"image-cache", {Table::kResource, Table::kNode, Table::kService}},
      [&host](ComponentContext& context) { return std::make_unique<CacheService>(context, host); });
}

}  // namespace swarm::image_sharing
