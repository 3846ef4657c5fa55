#include "builder/stack_images.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>

#include "builder/build_names.h"
#include "builder/build_platforms.h"
#include "builder/builder.h"
#include "builder/old_builds.h"
#include "cli/interrupt_note.h"
#include "image/calls.h"
#include "model/service.h"
#include "output/words.h"
#include "registry/logins.h"
#include "registry/pinning.h"
#include "registry/reference.h"
#include "rollout/tags.h"
#include "service/image_renewal.h"
#include "service/logins.h"
#include "swarm/times.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

using convert::PullPolicy;
using services::ImageOrigin;

// A value of additional_contexts with this prefix means the image of another service.
constexpr std::string_view kServiceContext = "service:";

enum class ImageSource : unsigned char {
  kName,          // the image that the name refers to
  kBuild,         // a new build
  kEarlierBuild,  // a build that the cluster already has
};

// The state of one service's image during planning and building.
struct ServiceImage {
  std::string subject() const { return "service " + spec->annotations().name(); }
  const std::string& image() const { return spec->task().container().image(); }
  bool has_same_name() const { return stored != nullptr && HasSameImage(*stored, *spec); }
  // Returns the digest that an earlier deployment has added to the stored name, or "".
  std::string digest_in_name() const {
    return has_same_name() ? DigestIn(stored->task().container().image()) : "";
  }
  bool runs_build() const {
    return stored != nullptr && IsBuildOf(stored->task().container().image(), name);
  }

  std::string key;
  pb::ServiceSpec* spec = nullptr;
  // The service's spec in the cluster. It is null for a new service, and once Plan has run.
  const pb::ServiceSpec* stored = nullptr;
  const convert::Build* build = nullptr;
  std::string name = {};  // as TaggedName returns it; empty if the file has a digest
  convert::StackService* wanted = nullptr;
  PullPolicy pull = {};      // the file's, unless --pull overrides it
  WallTime pulled_at = {};   // when the stored service last took the image of its tag
  WallTime updated_at = {};  // of the stored service
  bool has_platform = false;
  ImageSource source = ImageSource::kName;
  std::optional<ImageQuery> query = {};
  // For a service without a build of its own: the service that builds the image that it names.
  const ServiceImage* provider = nullptr;

  // The remaining fields apply only to a new build.
  convert::Build prepared = {};
  bool pushed = false;
  bool was_deployed = false;              // whether the stored service has an image of this name
  bool is_one_off = false;                // whether later deployments must not take the build
  bool takes_tag = false;                 // whether a push may use the file's tag
  std::vector<ServiceImage*> bases = {};  // the services named in additional_contexts
  std::set<std::string> platforms = {};   // "" leaves the choice to the builder
  std::set<std::string> stored_architectures = {};
  std::map<std::string, BuiltImage> built = {};  // by platform
  std::vector<Status> failures = {};             // failed builds for optional platforms
};

FlagSpec ResolveImageFlag() {
  FlagSpec out{"resolve-image", 0, FlagKind::kString, "",
               "When to ask registries for digests and platforms: always, changed or never"};
  out.choices = {"always", "changed", "never"};
  return out;
}

FlagSpec PullFlag() {
  FlagSpec out{"pull", 0, FlagKind::kString, "",
               "Override the pull_policy of all services: always, missing or never"};
  out.choices = {"always", "missing", "never"};
  return out;
}

Status CheckImageFlags(Invocation& run) {
  FlagSpec pull = PullFlag();
  // Compose also has these values.
  pull.choices.insert(pull.choices.end(), {"policy", "build"});
  for (const FlagSpec& flag : {ResolveImageFlag(), BuilderFlag(), pull}) {
    const std::string value = run.flags.String(flag.name);
    if (!run.flags.Given(flag.name) || std::ranges::count(flag.choices, value) > 0) continue;
    return run.Misused("--" + flag.name + " is " + gotext::Quote(value) + ", but must be one of " +
                       Join(flag.choices, ", "));
  }
  for (const std::string flag : {"build", "push", "no-cache"}) {
    if (run.flags.Bool(flag) && run.flags.Bool("no-build"))
      return run.Misused("--" + flag + " and --no-build cannot be used together");
  }
  return Status::Ok();
}

// With these values of pull_policy, a registry's image is preferred to any build.
bool PrefersPull(const PullPolicy& policy) {
  return policy.kind == PullPolicy::kAlways || policy.kind == PullPolicy::kRefresh;
}

// `pull_policy: build` stays, because such an image is in no registry.
PullPolicy WithPullFlag(const std::string& flag, const PullPolicy& policy) {
  if (flag.empty() || flag == "policy" || policy.kind == PullPolicy::kBuild) return policy;
  if (flag == "build") return {PullPolicy::kBuild};
  if (flag == "always") return {PullPolicy::kAlways};
  return {flag == "never" ? PullPolicy::kNever : PullPolicy::kMissing};
}

bool IsOfThisMachine(const std::string& platform) {
  return platform.empty() || ArchitectureIn(platform) == ArchitectureIn(ThisMachinesPlatform());
}

void ReplaceImage(ServiceImage& service, const std::string& image,
                  const std::vector<ImagePlatform>& platforms) {
  if (!service.has_platform && service.spec->task().has_placement()) {
    service.spec->mutable_task()->mutable_placement()->clear_platforms();
  }
  SetImage(image, platforms, service.spec);
}

std::vector<ImagePlatform> PlatformsOfLoaded(const swarmd::v1::Image& image) {
  std::vector<ImagePlatform> out;
  for (const std::string& platform : image.platforms()) {
    out.push_back({platform.substr(0, platform.find('/')), ArchitectureIn(platform)});
    if (out.back().architecture == "386") out.push_back({"linux", "i686"});
  }
  return out;
}

void KeepStoredImage(ServiceImage& service) {
  const std::string& image = service.stored->task().container().image();
  // If the stored image has no digest, its platforms came from a `platform` key that the file no
  // longer has. Drop them.
  ReplaceImage(
      service, image,
      DigestIn(image).empty() ? std::vector<ImagePlatform>() : PlatformsOf(*service.stored));
}

// Gives the service its stored image until the build replaces that image, and notes the
// architectures on which the service runs now.
void KeepUntilBuilt(ServiceImage& service) {
  KeepStoredImage(service);
  for (const ImagePlatform& platform : PlatformsOf(*service.stored))
    // A service spec stores 32-bit ARM as an empty architecture.
    service.stored_architectures.insert(platform.architecture.empty() ? "arm"
                                                                      : platform.architecture);
  const auto is_stored = [&service](const std::string& platform) {
    return platform.empty() || service.stored_architectures.contains(ArchitectureIn(platform));
  };
  // If the service moves to another platform, clear its stored platforms. Otherwise the checks
  // before the build would find no suitable node.
  if (std::ranges::none_of((service.provider != nullptr ? *service.provider : service).platforms,
                           is_stored))
    ReplaceImage(service, service.stored->task().container().image(), {});
}

}  // namespace

class StackImages::Impl {
 public:
  Impl(Invocation& run, convert::Stack* stack, const pb::ListServicesResponse& stored,
       ClusterTags tags)
      : run_(run),
        stack_name_(stack->name),
        as_compose_(stack->as_compose),
        tags_(std::move(tags)),
        logins_(run),
        earlier_builds_(BuildsOf(stored)) {
    std::map<std::string, const pb::Service*> by_name;
    for (const pb::Service& service : stored.services()) {
      by_name[service.spec().annotations().name()] = &service;
      if (stack->left_out.contains(service.spec().annotations().name()))
        left_out_.push_back(service.spec());
    }
    const auto lists = {&stack->image_lenders, &stack->services};
    services_.reserve(stack->image_lenders.size() + stack->services.size());
    for (auto& [key, wanted] : lists | std::views::transform([](auto* list) -> auto& {
                                 return *list;
                               }) | std::views::join) {
      ServiceImage& service = services_.emplace_back(ServiceImage{key, &wanted.spec});
      service.wanted = &wanted;
      service.pull = WithPullFlag(run.flags.String("pull"), wanted.pull);
      if (as_compose_ && service.pull.kind == PullPolicy::kUnset)
        service.pull = {PullPolicy::kMissing};
      if (const pb::Service* old = by_name[wanted.spec.annotations().name()]) {
        service.stored = &old->spec();
        service.updated_at = ToWallTime(old->meta().updated_at());
        const auto renewal = services::RenewalOf(model::Of(*old));
        service.pulled_at = renewal ? renewal->at : ToWallTime(old->meta().created_at());
      }
      if (wanted.build) service.build = &*wanted.build;
      if (DigestIn(service.image()).empty()) service.name = TaggedName(service.image());
      service.was_deployed = service.has_same_name() || service.runs_build();
      service.has_platform = !wanted.spec.task().placement().platforms().empty();
      by_key_[key] = &service;
    }
  }

  Status Plan() {
    SWARM_RETURN_IF_ERROR(CheckImageFlags(run_));
    for (ServiceImage& service : services_) {
      if (service.stored != nullptr) KeepLogin(*service.stored, service.spec);
      if (service.build != nullptr)
        SWARM_RETURN_IF_ERROR(WithServiceContext(service, PlanBuild(service)));
    }
    FindProviders();
    std::set<ImageQuery> queries;
    for (ServiceImage& service : services_) {
      SWARM_RETURN_IF_ERROR(PlanQuery(service));
      if (service.query) queries.insert(*service.query);
    }
    answers_ = LookUpImages(queries, run_.environment.registry_timeout);
    for (ServiceImage& service : services_) {
      if (service.source == ImageSource::kBuild) SWARM_RETURN_IF_ERROR(ChooseBuildOrPull(service));
    }
    FindProviders();
    LookUpAtLeader();
    HoldSharedTags();
    for (ServiceImage& service : services_) {
      if (service.source == ImageSource::kBuild)
        SWARM_RETURN_IF_ERROR(WithServiceContext(service, PrepareService(service)));
      if (service.provider != nullptr || service.source != ImageSource::kName) continue;
      Resolve(service);
      SWARM_RETURN_IF_ERROR(ChooseRenewal(service));
    }
    for (ServiceImage& service : services_) {
      if (service.source == ImageSource::kBuild) SWARM_RETURN_IF_ERROR(ChoosePlatforms(service));
    }
    for (ServiceImage& service : services_) {
      if (IsToBuild(service) && service.stored != nullptr) KeepUntilBuilt(service);
      service.stored = nullptr;
    }
    ShareImages(ImageSource::kEarlierBuild);
    return Status::Ok();
  }

  PlannedBuilds Builds() const {
    const std::string zeros(64, '0');
    PlannedBuilds out;
    for (const ServiceImage& service : services_) {
      if (!IsToBuild(service)) continue;
      const ServiceImage& origin = service.provider != nullptr ? *service.provider : service;
      PlannedBuild& build = out[service.key];
      build.name_in_file = origin.name;
      build.name = origin.pushed && origin.takes_tag ? origin.name : BuildName(origin.name, zeros);
      build.image = build.name + "@sha256:" + zeros;
      build.loaded = &origin == &service && !service.pushed;
    }
    return out;
  }

  Status Build() {
    if (platforms_.empty()) return Status::Ok();
    const InterruptNote note(run_, "the build is unfinished, and no service was changed");
    // Build one platform at a time, because a build finds other services' images by name. This
    // machine's platform comes last, so that its images keep those names in the builder.
    std::vector<std::string> order(platforms_.begin(), platforms_.end());
    std::ranges::stable_partition(order,
                                  [](const std::string& one) { return !IsOfThisMachine(one); });
    for (const std::string& platform : order) {
      for (ServiceImage& service : services_) {
        if (service.platforms.contains(platform)) SWARM_RETURN_IF_ERROR(Build(service, platform));
      }
    }
    for (ServiceImage& service : services_) {
      if (service.source == ImageSource::kBuild) SWARM_RETURN_IF_ERROR(Deliver(service));
    }
    ShareImages(ImageSource::kBuild);
    return Status::Ok();
  }

  Status BuildForOneOff() {
    for (ServiceImage& service : services_) {
      service.is_one_off =
          !IsBuildAskedFor() && service.pull.kind != PullPolicy::kBuild &&
          (service.was_deployed || NewestBuildOf(service) != nullptr || tags_.Has(service.name));
    }
    SWARM_RETURN_IF_ERROR(Build());
    RemoveUndeployedBuilds();
    return Status::Ok();
  }

  void RemoveOldBuilds() const { RemoveBuilds(earlier_builds_); }

  void RemoveUndeployedBuilds() const {
    std::set<std::string> superseded;
    for (const ServiceImage& service : services_) {
      if (service.source != ImageSource::kBuild || service.pushed) continue;
      if (const auto* last = NewestBuildOf(service); last != nullptr && !service.is_one_off)
        superseded.insert(last->digest());
      const auto* one_off = FindLoaded([&service](const swarmd::v1::Image& loaded) {
        return TaggedName(loaded.name()) == OneOffBuildName(service.name, BuildIdIn(loaded.name()));
      });
      if (one_off != nullptr) superseded.insert(one_off->digest());
    }
    for (const ServiceImage& service : services_) superseded.erase(DigestIn(service.image()));
    RemoveBuilds(superseded);
  }

 private:
  void RemoveBuilds(const std::set<std::string>& digests) const {
    const Status removed = RemoveUnusedBuilds(run_, digests);
    if (!removed.ok()) run_.Warn("an old build was not removed: " + OneLine(removed.message()));
  }

  static Status WithServiceContext(const ServiceImage& service, const Status& status) {
    if (status.ok()) return status;
    return status.WithContext(service.build->place + ": " + service.subject());
  }
  static bool IsToBuild(const ServiceImage& service) {
    return (service.provider != nullptr ? *service.provider : service).source ==
           ImageSource::kBuild;
  }
  bool IsBuildForced(const ServiceImage& service) const {
    return IsBuildAskedFor() || service.build->image.empty() ||
           service.pull.kind == PullPolicy::kBuild;
  }
  bool IsBuildAskedFor() const {
    return run_.flags.Bool("build") || run_.flags.Bool("push") || run_.flags.Bool("no-cache");
  }
  // Returns "" if --resolve-image was not given.
  std::string ResolveMode() const { return run_.flags.String("resolve-image"); }
  bool AsksRegistries() const { return run_.environment.registry_timeout > Duration::zero(); }

  // Returns the newest loaded image that `fits`, or null.
  template <class Fits>
  const swarmd::v1::Image* FindLoaded(const Fits& fits) const {
    const swarmd::v1::Image* out = nullptr;
    for (const swarmd::v1::Image& image : tags_.listed().images()) {
      if (!image.loaded() || !fits(image)) continue;
      if (out == nullptr || ToWallTime(image.named_at()) > ToWallTime(out->named_at()))
        out = &image;
    }
    return out;
  }

  const swarmd::v1::Image* NewestBuildOf(const ServiceImage& service) const {
    return FindLoaded([&service](const swarmd::v1::Image& loaded) {
      return !service.name.empty() && IsBuildOf(loaded.name(), service.name);
    });
  }

  // --- planning ---

  // Chooses the image's source, as far as that is possible without asking a registry.
  Status PlanBuild(ServiceImage& service) {
    if (service.name.empty()) {
      if (service.build->image.empty() || run_.flags.Bool("build")) {
        return {Code::kInvalidArgument, "an image cannot be built under the name " +
                                            service.image() + "; set `image` to a name and a tag"};
      }
      run_.Warn(service.subject() + ": it is not built, because its image is not a name and a tag");
      return Status::Ok();
    }
    const bool wants_new = IsBuildAskedFor() || service.pull.kind == PullPolicy::kBuild ||
                           (!service.build->image.empty() && PrefersPull(service.pull));
    if (as_compose_ && !wants_new && UseExistingImage(service)) return Status::Ok();
    if (run_.flags.Bool("no-build")) return UseEarlierBuild(service);
    // As `docker compose up` does not build, the move from Compose keeps the build that ran.
    if (service.wanted->has_compose_image && !IsBuildAskedFor() &&
        service.pull.kind != PullPolicy::kBuild && !PrefersPull(service.pull)) {
      Note(service.subject() +
           " keeps the image that Docker Compose ran; its next deployment builds");
      return Status::Ok();
    }
    service.source = ImageSource::kBuild;
    // A name without a slash, such as shop:1, belongs to no repository that a user may push to.
    service.pushed = run_.flags.Bool("push") && service.build->image.contains('/');
    return Status::Ok();
  }

  // Like Compose, takes whatever was last built or loaded under the name. Returns false if the
  // image is missing.
  bool UseExistingImage(ServiceImage& service) const {
    const swarmd::v1::Image* newest = FindLoaded([&service](const swarmd::v1::Image& loaded) {
      return IsBuildOf(loaded.name(), service.name) || TaggedName(loaded.name()) == service.name;
    });
    if (newest == nullptr && !service.runs_build())
      return service.has_same_name() || service.wanted->has_compose_image ||
             tags_.Has(service.name);
    if (newest != nullptr && !IsBuildOf(newest->name(), service.name)) return true;
    const std::string running =
        service.runs_build() ? DigestIn(service.stored->task().container().image()) : "";
    // A build that is not loaded was pushed, and is older only if another was loaded since.
    const bool runs_later_push = newest != nullptr && service.runs_build() &&
                                 ToWallTime(newest->named_at()) < service.updated_at &&
                                 FindLoaded([&running](const auto& loaded) {
                                   return loaded.digest() == running;
                                 }) == nullptr;
    if (newest == nullptr || newest->digest() == running || runs_later_push) {
      KeepStoredImage(service);
    } else {
      ReplaceImage(service, TaggedName(newest->name()) + "@" + newest->digest(),
                   PlatformsOfLoaded(*newest));
    }
    service.source = ImageSource::kEarlierBuild;
    return true;
  }

  void Note(const std::string& text) { run_.err += "Note: " + Escaped(text) + "\n"; }

  // Checks that the build can run, and that the nodes can get its image.
  Status CheckCanBuild(ServiceImage& service) {
    if (!builder_) builder_.emplace(FindBuilder(run_));
    SWARM_RETURN_IF_ERROR(builder_->status());
    if (!service.pushed) SWARM_RETURN_IF_ERROR(CheckCanLoad(service));
    convert::Build build = *service.build;
    build.no_cache |= run_.flags.Bool("no-cache");
    build.pull |= !as_compose_ && run_.flags.String("pull") == "always";
    SWARM_ASSIGN_OR_RETURN(service.prepared,
                           PrepareBuild(run_, **builder_, build, service.subject()));
    return Status::Ok();
  }

  Status CheckCanLoad(const ServiceImage& service) const {
    const bool names_registry = NamesRegistry(service.build->image);
    const std::string hint = "\nhint: to push the build to its registry, add --push";
    if (!tags_.status().ok())
      return tags_.status().WithMessage(tags_.status().message() + (names_registry ? hint : ""));
    if (names_registry && tags_.listed().has_nodes_without_pins() &&
        !run_.flags.Bool("no-validate"))
      return {Code::kFailedPrecondition,
              "the Docker Engines among the nodes get images only from registries" + hint};
    return Status::Ok();
  }

  Status PrepareService(ServiceImage& service) {
    if (const Status bad = CheckCanBuild(service); !bad.ok()) {
      const bool has_other_image = !service.build->image.empty() || service.stored != nullptr;
      if (IsBuildAskedFor() || !has_other_image) return bad;
      return bad.WithMessage(bad.message() +
                             "\nhint: to deploy an image that is built already, add --no-build");
    }
    if (service.pushed) service.prepared.labels[kBuiltAsLabel] = service.name;
    for (auto& [name, context] : service.prepared.additional_contexts) {
      if (!context.starts_with(kServiceContext)) continue;
      const auto base = by_key_.find(context.substr(kServiceContext.size()));
      if (base == by_key_.end()) {
        return {Code::kInvalidArgument,
                "the build needs " + context + ", which is not deployed; enable its profile"};
      }
      service.bases.push_back(base->second);
      const ServiceImage& other = *base->second;
      context = "docker-image://" + (other.name.empty() ? other.image() : other.name);
    }
    return Status::Ok();
  }

  Status UseEarlierBuild(ServiceImage& service) {
    const bool has_image = !service.build->image.empty();
    if (service.has_same_name() || (has_image && PrefersPull(service.pull))) return Status::Ok();
    if (service.runs_build()) {
      KeepStoredImage(service);
    } else if (const auto* image = NewestBuildOf(service)) {
      ReplaceImage(service, TaggedName(image->name()) + "@" + image->digest(), {});
    } else if (has_image || IsLocal(service.name) || service.wanted->has_compose_image) {
      return Status::Ok();
    } else {
      return {Code::kFailedPrecondition,
              "it has no `image`, and the cluster has no build of it; deploy without --no-build"};
    }
    service.source = ImageSource::kEarlierBuild;
    return Status::Ok();
  }

  // Sets ServiceImage::provider of each service.
  void FindProviders() {
    std::map<std::string, const ServiceImage*> providers;
    for (const ServiceImage& service : services_) {
      if (service.source != ImageSource::kName) providers.try_emplace(service.name, &service);
    }
    for (ServiceImage& service : services_) {
      const auto found = providers.find(service.name);
      const bool follows = service.source == ImageSource::kName && found != providers.end();
      service.provider = follows ? found->second : nullptr;
    }
  }

  // Gives the service its login, and decides what a registry is asked about its image.
  Status PlanQuery(ServiceImage& service) {
    const ServiceImage& origin = service.provider != nullptr ? *service.provider : service;
    if (origin.source == ImageSource::kName || origin.pushed ||
        (origin.source == ImageSource::kEarlierBuild && NamesRegistry(origin.build->image))) {
      SWARM_RETURN_IF_ERROR(logins_.Apply(service.spec));
    }
    if (!AsksRegistries() || service.provider != nullptr) return Status::Ok();
    std::string login = service.spec->task().container().pull_options().registry_auth();
    if (service.source == ImageSource::kName && ShallResolve(service)) {
      service.query = ImageQuery{service.image(), login, ""};
    }
    if (service.source != ImageSource::kBuild) return Status::Ok();
    const bool may_be_pulled = !IsBuildForced(service) && !KeepsRunningBuilds(service) &&
                               service.pull.kind != PullPolicy::kNever &&
                               ResolveMode() != "never" && !IsLocal(service.name);
    if (!service.pushed && !may_be_pulled) return Status::Ok();
    // Ask with the user's login, because without it a private image would look like a missing
    // image.
    const Result<std::string> own = logins_.Find(service.name);
    if (!own.ok()) run_.Warn(OneLine(own.status().message()));
    if (own.ok() && !own->empty()) login = *own;
    service.query = ImageQuery{service.name, login, kBuiltAsLabel};
    return Status::Ok();
  }

  // Returns whether the service already runs a build and should keep running builds.
  static bool KeepsRunningBuilds(const ServiceImage& service) {
    return service.runs_build() && !PrefersPull(service.pull);
  }

  // Returns whether the tag stands for an image that was built or loaded, and is in no registry.
  bool IsLocal(const std::string& tag) const {
    return !tags_.LoadedDigest(tag).empty() || tags_.IsOnlyInEngine(tag);
  }

  // Returns whether to ask a registry for the digest of the service's image.
  bool ShallResolve(const ServiceImage& service) const {
    if (ResolveMode() == "never" || services::RegistryOf(service.image()).empty()) return false;
    if (tags_.WasJustPulled(service.name)) return false;
    const bool same = service.has_same_name();
    if (same && (ResolveMode() == "changed" || service.name.empty())) return false;
    const bool asks = !ResolveMode().empty() || (same && FollowsTag(service));
    return asks && tags_.LoadedDigest(service.name).empty();
  }

  // As under Compose, one service's pull moves the tag for all services that may be pulled.
  bool IsTagPulled(const ServiceImage& service) const {
    const auto pulls = [&](const ServiceImage& other) {
      return other.name == service.name &&
             (other.pull.kind == PullPolicy::kAlways ||
              (other.pull.kind == PullPolicy::kRefresh &&
               run_.now - other.pulled_at >= other.pull.refresh_after));
    };
    return service.pull.kind != PullPolicy::kNever && std::ranges::any_of(services_, pulls);
  }

  // Returns whether a stored service moves to the image that its tag has in the registry now,
  // unless HoldSharedTags prevents it.
  bool FollowsTag(const ServiceImage& service) const {
    if (IsTagPulled(service)) return true;
    if (service.pull.kind != PullPolicy::kUnset) return false;
    const bool has_digest = !service.digest_in_name().empty();
    // Without pins, nothing is known of the data in an image's VOLUMEs. Behave as Swarm does.
    if (!tags_.are_pinned()) return has_digest;
    // A job takes the image of its stack's other services, whose data it may migrate.
    const auto leads = [&service](const ServiceImage& other) {
      return !model::Of(*other.spec).IsJob() && rollout::HaveSameTag(*other.spec, *service.spec);
    };
    if (model::Of(*service.spec).IsJob() && !has_digest && std::ranges::any_of(services_, leads))
      return false;
    return !HasData(service) && (has_digest || tags_.RunsPulledImage(*service.stored));
  }

  bool HasData(const ServiceImage& service) const {
    return tags_.HasData(*service.spec) ||
           (service.stored != nullptr && tags_.HasData(*service.stored));
  }

  // Without a pull, a tag stays for all its services if it stays for one. Otherwise an application
  // would run two versions, and the older one on migrated data.
  void HoldSharedTags() {
    if (!ResolveMode().empty() || !tags_.are_pinned()) return;
    std::set<std::string> warned;
    for (ServiceImage& service : services_) {
      if (service.source != ImageSource::kName || !service.query || IsTagPulled(service)) continue;
      const auto holder = std::ranges::find_if(services_, [&](const ServiceImage& other) {
        return other.name == service.name &&
               (other.pull.kind != PullPolicy::kUnset || HasData(other));
      });
      const auto outsider = std::ranges::find_if(left_out_, [&service](const auto& other) {
        return rollout::HaveSameTag(other, *service.spec);
      });
      if (holder == services_.end() && outsider == left_out_.end()) continue;
      const Result<RegistryImage>& answer = answers_.at(*service.query);
      service.query.reset();
      if (!answer.ok() || answer->digest == service.digest_in_name() ||
          tags_.Runs(*service.stored, answer->digest) || !warned.insert(service.name).second)
        continue;
      const std::string why =
          holder == services_.end()
              ? "service " + outsider->annotations().name() + " is not part of this deployment"
              : holder->subject() + (HasData(*holder) ? " has data" : " has a pull_policy");
      run_.Warn(service.name + " has a new image, but its services keep theirs, because " + why +
                "; to update them all, deploy with --pull always");
    }
  }

  // Asks the leader about the tags that this machine could not look up. The leader has the nodes'
  // logins and CAs, and may be the only one that reaches the registry.
  void LookUpAtLeader() {
    swarmd::v1::ListImagesRequest request;
    request.set_stack(stack_name_);
    for (const ServiceImage& service : services_) {
      if (service.source == ImageSource::kName && service.query && service.has_same_name() &&
          ResolveMode().empty() && !answers_.at(*service.query).ok())
        request.add_look_up(service.spec->annotations().name());
    }
    if (request.look_up().empty() || !tags_.are_pinned()) return;
    const auto answer = ListImages(run_, std::move(request));
    if (!answer.ok()) return;
    for (const ServiceImage& service : services_) {
      const auto found = answer->of_stack().services().find(service.spec->annotations().name());
      if (!service.query || found == answer->of_stack().services().end()) continue;
      if (const std::string& digest = found->second.registry_digest(); registry::IsDigest(digest))
        answers_.insert_or_assign(*service.query, RegistryImage{digest, {}, ""});
    }
  }

  // Decides from the registry's answer whether the service's image is built or pulled. If the
  // registry has an image of that name that swarmctl did not build, that image is pulled, unless a
  // build is forced or the service keeps running builds. A push never overwrites such an image.
  Status ChooseBuildOrPull(ServiceImage& service) {
    if (!service.query) return Status::Ok();
    const Result<RegistryImage>& answer = answers_.at(*service.query);
    service.takes_tag =
        answer.ok() ? answer->label == service.name : answer.status().code() == Code::kNotFound;
    if (IsBuildForced(service) || KeepsRunningBuilds(service)) return Status::Ok();
    const bool is_foreign = answer.ok() && !service.takes_tag;
    // If the registry is down, a service that runs the registry's image keeps it.
    const bool keeps_pulled = !answer.ok() && !service.takes_tag && service.has_same_name() &&
                              tags_.RunsPulledImage(*service.stored);
    const bool pulls = answer.ok() && PrefersPull(service.pull);
    if (!pulls && !is_foreign && !keeps_pulled) return Status::Ok();
    service.source = ImageSource::kName;
    if (!PrefersPull(service.pull)) {
      run_.Warn(service.subject() + ": " + service.name + " is not built, because " +
                (answer.ok() ? "its registry has an image of that name"
                             : "it runs the image of its registry, which has not answered (" +
                                   answer.status().message() + ")") +
                "; to build it, add --build or set `pull_policy: build`");
    }
    // The services that name this image share its query.
    const ImageQuery query = *service.query;
    for (ServiceImage& other : services_) {
      if (&other != &service && other.provider != &service) continue;
      SWARM_RETURN_IF_ERROR(logins_.Apply(other.spec));
      other.query = ShallResolve(other) ? std::optional(query) : std::nullopt;
    }
    return Status::Ok();
  }

  // Sets the image of a service without a build, from the registry's answer or the stored service.
  void Resolve(ServiceImage& service) {
    const bool same = service.has_same_name();
    const std::string digest = service.digest_in_name();
    if (service.query) {
      const Result<RegistryImage>& answer = answers_.at(*service.query);
      // Without --resolve-image, a stored tag is not replaced by a digest.
      const bool stays_tag = same && digest.empty() && ResolveMode().empty();
      // A rate-limited registry reports the digest, but no platforms.
      if (answer.ok() && !stays_tag && (answer->digest != digest || !answer->platforms.empty())) {
        return PinImage(*answer, service.spec);
      }
      if (!answer.ok() && !service.name.empty()) {
        const bool keeps_digest = !digest.empty() || stays_tag || (same && tags_.are_pinned());
        run_.Warn(service.subject() + ": " + services::RegistryOf(service.name) +
                  " gave no digest for " + service.name + ": " + answer.status().message() +
                  (keeps_digest ? "; the service keeps its current digest"
                                : "; each node resolves the tag by itself"));
      }
    }
    if (!same) return;
    // If an image was loaded under the tag since the last deployment, the tag refers to that image.
    const std::string loaded = tags_.LoadedDigest(service.name);
    if (loaded.empty() || digest.empty() || loaded == digest) KeepStoredImage(service);
  }

  // Decides whether a service whose image stays a tag takes the tag's newest image, and from where.
  Status ChooseRenewal(ServiceImage& service) {
    if (!registry::IsMovableTag(service.image())) return Status::Ok();
    const bool is_same =
        service.stored != nullptr && service.stored->task().container().image() == service.image();
    std::optional<ImageOrigin>& renewal = service.wanted->renewal;
    if (service.wanted->pull.kind == PullPolicy::kNever && service.pull.kind == PullPolicy::kNever)
      option::kPull.Set(service.spec->mutable_annotations()->mutable_labels(), "false");
    if (service.pull.kind == PullPolicy::kNever && !is_same && !service.wanted->has_compose_image &&
        !tags_.MayHave(service.name) && !run_.flags.Bool("no-validate")) {
      return {Code::kFailedPrecondition,
              service.wanted->place + ": " + service.subject() + ": no node has the image " +
                  service.name +
                  ", and it may not be pulled\nhint: load it with `swarmctl image load`, or change "
                  "pull_policy"};
    }
    const bool is_loaded = !tags_.LoadedDigest(service.name).empty();
    if (is_same) {
      if (as_compose_) renewal = tags_.OriginOfNewerPull(*service.stored, service.pulled_at);
      if (tags_.WasReplaced(*service.stored)) renewal = ImageOrigin::kNode;
      if (!service.query || !answers_.at(*service.query).ok()) return Status::Ok();
      const std::string& newest = answers_.at(*service.query)->digest;
      if (!tags_.are_pinned() && !model::Of(*service.spec).IsJob()) {
        run_.Warn(service.subject() +
                  ": the cluster does not know which image it runs, so it may not be the newest; "
                  "`swarmctl service restart " +
                  service.spec->annotations().name() + "` pulls the image again");
      }
      // A pull comes before whatever a node has under the tag.
      if (IsTagPulled(service)) renewal.reset();
      if (!renewal && tags_.HasDigest(*service.stored) && !tags_.Runs(*service.stored, newest))
        renewal = ImageOrigin::kRegistry;
    } else if (!tags_.are_pinned() || is_loaded) {
      return Status::Ok();
    } else if (service.stored == nullptr) {
      const bool is_kept =
          service.wanted->has_compose_image && service.pull.kind == PullPolicy::kRefresh;
      if (PrefersPull(service.pull) && !is_kept) renewal = ImageOrigin::kRegistry;
    } else if (!PrefersPull(service.pull) && (service.pull.kind != PullPolicy::kUnset ||
                                              HasData(service) || IsLocal(service.name))) {
      // Nodes pull a changed name, unless they are told to take the image that they have.
      renewal = ImageOrigin::kNode;
    }
    return Status::Ok();
  }

  Status ChoosePlatforms(ServiceImage& service) {
    if (!nodes_) {
      SWARM_ASSIGN_OR_RETURN(nodes_,
                             run_.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
    }
    const std::vector<std::string>& listed = service.build->platforms;
    for (const ServiceImage& user : services_) {
      if (&user == &service || user.provider == &service)
        service.platforms.merge(PlatformsToBuild(listed, user.spec->task().placement(), *nodes_));
    }
    // If no node fits the placement, ignore the placement: nodes may get the required labels later.
    if (service.platforms.empty()) service.platforms = PlatformsToBuild(listed, {}, *nodes_);
    if (service.platforms.empty()) service.platforms = {listed.empty() ? "" : listed.front()};
    if (service.platforms.size() < listed.size())
      run_.Warn(service.subject() + ": its image is built only for " +
                base::Join(service.platforms, ", "));
    platforms_.insert(service.platforms.begin(), service.platforms.end());
    return Status::Ok();
  }

  // Copies each image from `source` to the other services that name it.
  void ShareImages(ImageSource source) {
    for (ServiceImage& service : services_) {
      if (service.provider == nullptr || service.provider->source != source) continue;
      ReplaceImage(service, service.provider->image(), PlatformsOf(*service.provider->spec));
    }
  }

  // --- building ---

  Status Build(ServiceImage& service, const std::string& platform) {
    const Result<BuiltImage> built = BuildWithBases(service, platform, 0);
    if (built.ok()) {
      service.built[platform] = *built;
      return Status::Ok();
    }
    // A failure for a foreign platform is tolerated, because the builder may lack an emulator. It
    // is fatal if the service already runs on that platform, or if no platform is left.
    if (IsOfThisMachine(platform) || built.status().code() != Code::kFailedPrecondition ||
        service.stored_architectures.contains(ArchitectureIn(platform)) ||
        service.failures.size() + 1 == service.platforms.size())
      return built.status();
    service.failures.push_back(built.status());
    return Status::Ok();
  }

  Result<BuiltImage> BuildWithBases(const ServiceImage& service, std::string platform,
                                    std::size_t depth) {
    if (depth == services_.size())
      return WithServiceContext(service,
                                {Code::kInvalidArgument, "its additional_contexts form a cycle"});
    const bool listed = !service.build->platforms.empty();
    if (listed && !service.platforms.contains(platform)) platform = *service.platforms.begin();
    for (const ServiceImage* base : service.bases) {
      if (base->source == ImageSource::kBuild)
        SWARM_RETURN_IF_ERROR(BuildWithBases(*base, platform, depth + 1).status());
    }
    // With --platform, builders may ignore their local base images, so omit the flag where
    // possible.
    const bool omits_platform = !listed && platforms_.size() == 1 && IsOfThisMachine(platform);
    Result<BuiltImage> built = BuildOnce(service, omits_platform ? "" : platform);
    const auto has_wrong_architecture = [&] {
      return built.ok() && platform.starts_with("linux/") &&
             built->platform.architecture != ArchitectureIn(platform);
    };
    if (omits_platform && has_wrong_architecture()) built = BuildOnce(service, platform);
    // Retry without the cache: without BuildKit, docker's cache mixes up the platforms of FROM
    // scratch.
    if (**builder_ == Builder::kDocker && has_wrong_architecture())
      built = BuildOnce(service, platform, true);
    if (!listed && built.ok() && !built->wrong_base.empty())
      built = Status(Code::kFailedPrecondition,
                     "its base image " + built->wrong_base + " is not for " + platform);
    if (has_wrong_architecture())
      built = Status(Code::kFailedPrecondition, ProgramOf(**builder_) + " made an image for " +
                                                    built->platform.architecture +
                                                    ", and the nodes need " + platform);
    if (built.ok()) return built;
    std::string why = built.status().message();
    if (!IsOfThisMachine(platform)) {
      why += "\nhint: a build for " + platform +
             " needs base images of that platform, and RUN needs an emulator: "
             "`apt install qemu-user-static`; or build on such a machine, or give the service "
             "another `platform`";
    }
    return WithServiceContext(
        service, {built.status().code(), "building " + service.name + " failed: " + why});
  }

  // Builds the image, or returns the result of an identical earlier build in this run. So services
  // with the same build and name share one image, even with no_cache.
  Result<BuiltImage> BuildOnce(const ServiceImage& service, const std::string& platform,
                               bool no_cache = false) {
    convert::Build build = service.prepared;
    build.no_cache |= no_cache;
    if (!platform.empty()) build.platforms = {platform};
    const Program command = BuildCommand(**builder_, build, service.name);
    std::vector<std::string> key = command.command;
    key.insert(key.end(), command.variables.begin(), command.variables.end());
    key.push_back(command.input);
    if (const auto found = built_.find(key); found != built_.end()) return found->second;
    // Add a tag per platform: the next build takes the name, and an engine may drop an untagged
    // image.
    if (platforms_.size() > 1 && !platform.empty())
      build.tags.push_back(BuildName(service.name, ArchitectureIn(platform)));
    run_.err += service.subject() + ": building " + service.name + " with " +
                ProgramOf(**builder_) + (platform.empty() ? "" : " for " + platform) + "\n";
    return built_.emplace(key, BuildImage(run_, **builder_, build, service.name)).first->second;
  }

  // Loads the built images into the cluster or pushes them, and sets the result in the spec.
  Status Deliver(ServiceImage& service) {
    for (const Status& failure : service.failures) {
      run_.Warn(Join(Split(failure.message(), '\n'), "; "));
      run_.Warn(service.subject() + ": it does not run on the nodes of that platform");
    }
    std::vector<std::string> ids;
    std::vector<ImagePlatform> platforms;
    for (const auto& [platform, built] : service.built) {
      if (std::ranges::count(ids, built.id) > 0) continue;
      ids.push_back(built.id);
      platforms.push_back(built.platform);
      // Add the kernel's name for 386, because the scheduler translates only amd64 and arm64.
      if (built.platform.architecture == "386") platforms.push_back({"linux", "i686"});
    }
    const std::string id =
        ids.size() == 1 ? ids[0] : Split(registry::DigestOf(Join(ids, " ")), ':').back();
    const auto image = service.pushed ? Push(service, id, ids) : Load(service, id, ids);
    const std::string step = service.pushed ? "pushing " : "loading ";
    SWARM_RETURN_IF_ERROR(
        WithServiceContext(service, image.status().WithContext(step + service.name + " failed")));
    ReplaceImage(service, *image, platforms);
    return Status::Ok();
  }

  // Load and Push return the image's name with its digest. `id` is the combined ID of all `ids`.
  Result<std::string> Load(const ServiceImage& service, const std::string& id,
                           const std::vector<std::string>& ids) {
    const std::string build_id = BuildIdIn(BuildName(service.name, id));
    // `compose up` takes the build that was last loaded under the name, so this must be that build.
    const swarmd::v1::Image* last = NewestBuildOf(service);
    const bool is_last = last != nullptr && BuildIdIn(last->name()) == build_id;
    const bool needs_name = !service.is_one_off && (last != nullptr ? !is_last : as_compose_);
    const std::string name = service.is_one_off && !is_last ? OneOffBuildName(service.name, id)
                                                            : BuildName(service.name, id);
    std::string& digest = digests_[needs_name ? name : id];
    if (digest.empty() && !needs_name) {
      const auto* known = FindLoaded([&](const swarmd::v1::Image& image) {
        return !image.nodes().empty() && BuildIdIn(image.name()) == build_id &&
               std::max(image.platforms_size(), 1) >= std::ssize(ids);
      });
      if (known != nullptr) digest = known->digest();
    }
    if (digest.empty()) {
      SWARM_ASSIGN_OR_RETURN(digest, LoadImage(run_, **builder_, ids, name));
      run_.out += "image " + name + " loaded\n";
    }
    return name + "@" + digest;
  }

  Result<std::string> Push(const ServiceImage& service, const std::string& id,
                           const std::vector<std::string>& ids) {
    const std::string name = service.takes_tag ? service.name : BuildName(service.name, id);
    std::string& digest = digests_[name + " " + id];
    if (digest.empty()) {
      // To podman, a name without a host need not mean Docker Hub.
      const std::string host = NamesRegistry(name) ? "" : "docker.io/";
      SWARM_ASSIGN_OR_RETURN(digest, PushImage(run_, **builder_, ids, host + name));
      run_.out += "image " + name + " pushed\n";
    }
    return name + "@" + digest;
  }

  Invocation& run_;
  const std::string stack_name_;
  const bool as_compose_;
  const ClusterTags tags_;
  Logins logins_;
  const std::set<std::string> earlier_builds_;
  std::vector<pb::ServiceSpec> left_out_;  // the deployed services outside of the scope
  std::vector<ServiceImage> services_;     // in the stack's order
  std::map<std::string, ServiceImage*> by_key_;
  std::optional<Result<Builder>> builder_;
  std::optional<pb::ListNodesResponse> nodes_;
  std::set<std::string> platforms_;  // the platforms of all builds
  ImageAnswers answers_;
  std::map<std::vector<std::string>, Result<BuiltImage>> built_;  // by the builder's command
  // The digests of the images that were loaded or pushed.
  std::map<std::string, std::string> digests_;
};

std::vector<FlagSpec> StackImageFlags() {
  return {
      {"build", 0, FlagKind::kBool, "",
       "Build every service that has `build`, even if a registry has its image"},
      {"no-build", 0, FlagKind::kBool, "", "Do not build; services keep their last built images"},
      {"no-cache", 0, FlagKind::kBool, "", "Build without the builder's cache"},
      {"push", 0, FlagKind::kBool, "",
       "Build, and push the images to their registries instead of loading them into the cluster"},
      BuilderFlag(),
      PullFlag(),
      ResolveImageFlag(),
      RegistryLoginFlag()};
}

Result<StackImages> StackImages::Plan(Invocation& run, convert::Stack* stack,
                                      const pb::ListServicesResponse& stored, ClusterTags tags) {
  // Without the answer, an image that was loaded again or a Compose project would be overlooked.
  if (rollout::IsUnanswered(tags.status())) return tags.status();
  auto impl = std::make_unique<Impl>(run, stack, stored, std::move(tags));
  SWARM_RETURN_IF_ERROR(impl->Plan());
  return StackImages(std::move(impl));
}

StackImages::StackImages(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
StackImages::StackImages(StackImages&&) noexcept = default;
StackImages::~StackImages() = default;

PlannedBuilds StackImages::Builds() const { return impl_->Builds(); }

Status StackImages::Build() { return impl_->Build(); }

Status StackImages::BuildForOneOff() { return impl_->BuildForOneOff(); }

void StackImages::RemoveOldBuilds() const { impl_->RemoveOldBuilds(); }

void StackImages::RemoveUndeployedBuilds() const { impl_->RemoveUndeployedBuilds(); }

}  // namespace swarm::ctl
