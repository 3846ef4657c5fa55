// What a Compose project asks of a cluster: networks, secrets, configs and services, with the names
// and labels that Docker's client gives them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "compose/project.h"
#include "manager/client.h"
#include "model/option.h"
#include "rollout/objects.h"
#include "service/image_renewal.h"
#include "swarm/status.h"

namespace swarm::ctl::convert {

// The service label with the image as the file spells it.
using rollout::kImageLabel;

// Each `place` below is "file:line:column".

struct StackNetwork {
  std::string place;
  bool external = false;
  pb::NetworkSpec spec;  // for an external network, only the name is used
};

// A secret or a config.
struct StackFile {
  std::string place;
  bool external = false;
  // A skipped object is not created, looked up or removed. An object is skipped if no service uses
  // it and it is external, used only by builds, or unreadable.
  bool skipped = false;
  std::string name;
  std::string data;
  std::string driver;  // the driver that supplies a secret's value in place of `data`
  std::map<std::string, std::string> driver_options;
  std::string templating;  // "golang", or empty
  option::Labels labels;
};

struct StackVolume {
  std::string place;
  bool external = false;
  std::string name;
  pb::Mount::VolumeOptions options;  // labels and driver, as the mounts have them
};

struct BuildSecret {
  std::string id;    // as the Dockerfile names it
  std::string file;  // absolute; empty if `value` has the content
  std::string value;
};

struct Build {
  std::string place;
  std::string context;     // an absolute folder, or a URL
  std::string dockerfile;  // as written, so absolute or relative to the context; may be empty
  std::string dockerfile_inline;
  std::string target;
  std::string network;
  bool no_cache = false;
  bool pull = false;
  std::map<std::string, std::string> args;  // without arguments that have no value
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> additional_contexts;
  std::vector<std::string> platforms;  // build.platforms, or else the service's platform
  std::vector<std::string> ssh;        // "id" or "id=path"
  std::vector<std::string> cache_from;
  std::vector<std::string> cache_to;
  std::vector<std::string> no_cache_filter;
  std::vector<std::string> entitlements;
  std::vector<std::string> ulimits;  // "name=soft:hard"
  std::string provenance;
  std::string sbom;
  std::int64_t shm_size = 0;
  std::vector<std::string> extra_hosts;  // "host=address"
  std::vector<std::string> tags;
  std::vector<BuildSecret> secrets;
  // The service's `image`. If it is empty, the spec has the image "STACK-SERVICE:latest".
  std::string image;
};

// The keys `pull_policy` and `pull_refresh_after`.
struct PullPolicy {
  // With kUnset, a deployment pulls for a service without data.
  enum Kind : unsigned char { kUnset, kMissing, kAlways, kRefresh, kNever, kBuild };
  Kind kind = kUnset;
  Duration refresh_after = {};
};

enum class Condition : unsigned char { kStarted, kHealthy, kCompleted };

// One entry of `depends_on`, or of a key that implies it, such as `links`.
struct Need {
  std::string place;
  Condition condition = Condition::kStarted;
  bool required = true;
  bool restart = false;  // the service gets new tasks whenever this dependency does
  bool lends = false;    // by `volumes_from`; it implies `restart` in a deployment
};

// A bind mount of the files, which a deployment adapts to the cluster.
struct Bind {
  std::string place;
  int mount = 0;  // its index among the container's mounts
  // "./data" or "../data" from the project's folder, or "~/data". Empty for an absolute source.
  std::string path;
  bool creates = false;  // whether a missing folder may be created
};

// When a deployment gives an existing service new containers.
enum class Recreation : unsigned char { kIfChanged, kAlways, kWithNewVolumes, kNever };

// Which services a deployment removes, of those that no profile of the files has.
enum class Removal : unsigned char { kDeleted, kNone, kAll };

struct StackService {
  std::string place;
  // The place in the files of each of the service's keys, such as "logging" or "deploy.placement".
  std::map<std::string, std::string> key_places;
  // The spec has no IDs yet. It refers to networks by name, and to secrets and configs by their
  // keys in the file.
  pb::ServiceSpec spec;
  // The dependencies, by service key. All are in the stack. With kCompleted, the dependency is a
  // job.
  std::map<std::string, Need> needs;
  std::optional<Build> build;
  std::vector<Bind> binds;
  PullPolicy pull;
  // Set if the deployment gives the service the newest image of its tag, while the name stays a
  // tag.
  std::optional<services::ImageOrigin> renewal;
  Recreation recreation = Recreation::kIfChanged;
  // Whether its node has the image of a Compose container that the service replaces.
  bool has_compose_image = false;
  // Whether the files give these orders. A specification cannot tell stop-first from no order.
  bool has_update_order = false;
  bool has_rollback_order = false;
  // For a service with `pre_start`, and for each of its steps: that service's key. Otherwise empty.
  std::string pre_start_of;
  // For a service with `pre_start`: whether its first job has its image, and fills its volumes.
  bool is_filled_by_steps = false;
  // For a step: the paths at which it expects the anonymous volumes of its service.
  std::vector<std::string> lent_paths;
  // The keys of the services whose volumes it mounts by `volumes_from`, directly or not.
  std::set<std::string> lenders;
};

struct Stack {
  std::string name;
  std::string folder;  // the project's folder
  compose::Origins origins;
  compose::VariableUse variable_use;
  std::map<std::string, std::string> written_sources;  // as in compose::Project
  // All these maps are indexed by the key in the file. As with Docker's client, `networks` has only
  // the networks that services use.
  std::map<std::string, StackNetwork> networks;
  // These three maps have all declared objects, used or not.
  std::map<std::string, StackFile> secrets;
  std::map<std::string, StackFile> configs;
  std::map<std::string, StackVolume> volumes;
  std::vector<std::pair<std::string, StackService>> services;  // dependencies first
  // The key of the only service on the network "default", if the files do not define that network
  // and the service has no other network. Otherwise empty.
  std::string alone_on_default;
  std::vector<std::string> warnings;  // including the project's warnings

  // The command sets the remaining fields.
  std::string marks;               // see stacks/project_marks.h
  std::set<std::string> left_out;  // the names of the services outside of the deployment's scope
  // Those of these services whose images the others need.
  std::vector<std::pair<std::string, StackService>> image_lenders;
  Removal removal = Removal::kDeleted;
  bool starts = true;
  // Builds, pulls and reruns happen as under `docker compose up`.
  bool as_compose = false;
};

std::string ServiceName(const std::string& stack, const std::string& key);
// The names of all services that ToStack makes.
std::set<std::string> ServiceNames(const compose::Project& project);
// The name of the project's volume with this key, or "" if it has none.
std::string VolumeName(const compose::Project& project, const std::string& key);
// The same for a secret or config. `section` is "secrets" or "configs".
std::string PayloadName(const compose::Project& project, const std::string& section,
                        const std::string& key);
std::set<std::string> ExternalVolumeNames(const compose::Project& project);
// The volumes that are not external, and that a service of the active profiles mounts.
std::set<std::string> UsedVolumeNames(const compose::Project& project);
// The secrets and configs that are not external, such as "secret shop_key".
std::set<std::string> OwnPayloadNames(const compose::Project& project);
// The paths of the "secrets" or "configs" that come from a file, by their names.
std::map<std::string, std::string> PayloadFiles(const compose::Project& project,
                                                const std::string& section);
// Stands for an empty file. A secret or config cannot be empty, but the result of a template can.
inline constexpr const char* kEmptyTemplate = R"({{""}})";

// The stack has the project's name. `sources` reads secrets, configs and seccomp profiles.
Result<Stack> ToStack(const compose::Project& project, const compose::Sources& sources);

}  // namespace swarm::ctl::convert
