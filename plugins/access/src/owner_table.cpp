#include "owner_table.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <vector>

#include "base/strings.h"
#include "grant_table.h"
#include "model/service.h"
#include "registry/reference.h"
#include "swarm/times.h"
#include "swarmd/v1/images.pb.h"
#include "visibility.h"
#include "volumes/stored_copies.h"

namespace swarm::access {
namespace {

// Names of official images and publishers on Docker Hub, which could also be names of stacks.
// "sha256" is listed because image IDs begin with it.
constexpr std::string_view kWellKnownImages =
    " adminer alpine amazon apache bitnami busybox caddy cassandra centos clickhouse cloudflare "
    "confluentinc consul couchdb debian docker drupal eclipse-mosquitto eclipse-temurin elastic "
    "elasticsearch fedora fluent fluentd ghost gitea gitlab golang grafana haproxy hashicorp "
    "hello-world httpd influxdb jenkins joomla keycloak kibana kong library linuxserver logstash "
    "mariadb matomo mediawiki memcached minio mongo mongo-express mysql nats neo4j nextcloud nginx "
    "nginxinc node odoo openjdk php phpmyadmin portainer postgis postgres prom python rabbitmq "
    "redis redmine registry ruby rust sha256 solr sonarqube telegraf tomcat traefik ubuntu valkey "
    "varnish vault wordpress zookeeper ";

// Returns whether a template placeholder is harmless in a volume's name: its value either has no
// `_`, or cannot be chosen by the service.
bool IsPlainPlaceholder(std::string_view action) {
  return action == ".Task.Slot" || action == ".Task.ID" || action == ".Service.ID" ||
         action == ".Node.ID" || action == ".Node.Hostname";
}

template <class Object>
std::vector<std::shared_ptr<const Object>> All(const Reader& store, const By& by) {
  // The tables have these indexes, so no search fails.
  auto found = store.Find<Object>(by);
  return found.ok() ? *std::move(found) : std::vector<std::shared_ptr<const Object>>();
}

void AddRecords(const Reader& store, std::string_view kind, OwnerTable* table) {
  for (const auto& record : All<pb::Resource>(store, By::OfKind(kOwnerKind))) {
    const auto owner = OwnerIn(*record);
    if (owner && owner->kind == kind) table->owners[owner->name] = {owner->stack, record};
  }
}

// Finds an owner for a name that begins with one stack's name but is used by other stacks.
class SharedNames {
 public:
  explicit SharedNames(const Reader& store) : store_(store) {}

  // Returns a stack that can own the name without giving any deployer new rights: each deployer of
  // that stack must already have access to the stack in the name's prefix and to all `users`.
  // Returns "" if there is no such stack.
  std::string OwnerOf(const std::string& name, std::string_view separators,
                      const std::set<std::string>& users) {
    if (!grants_) grants_ = DeployerStacks(store_);
    for (std::size_t at = name.find_first_of(separators, 1); at != std::string::npos;
         at = name.find_first_of(separators, at + 1)) {
      std::vector<std::string> stacks = {name.substr(0, at)};
      stacks.insert(stacks.end(), users.begin(), users.end());
      for (const std::string& stack : stacks) {
        if (DeployersHaveAll(stack, stacks)) return stack;
      }
    }
    return "";
  }

 private:
  // Returns whether every deployer of `stack` has access to all `stacks`. Returns false if `stack`
  // has no deployer.
  bool DeployersHaveAll(const std::string& stack, const std::vector<std::string>& stacks) const {
    bool any = false;
    for (const std::vector<std::string>& patterns : *grants_) {
      const auto covered = [&patterns](const std::string& one) {
        return !one.empty() && std::ranges::any_of(patterns, [&one](const std::string& pattern) {
          return MatchesStack(pattern, one);
        });
      };
      if (!covered(stack)) continue;
      if (!std::ranges::all_of(stacks, covered)) return false;
      any = true;
    }
    return any;
  }

  const Reader& store_;
  std::optional<std::vector<std::vector<std::string>>> grants_;
};

// Derives the owner of a volume that has none from the `stack` that uses it. A stack does not
// simply get a volume that is named after another stack, because it may use that volume only with
// an administrator's permission. SharedNames decides in that case.
void AddVolumeUser(const std::string& volume, const std::string& stack, SharedNames& shared,
                   OwnerTable* table) {
  // Skip a name without `_` or with an overlong fixed part, because no deployer can claim it.
  if (!volume.contains('_') || FixedPart(volume).size() > kLongestName) return;
  if (table->owners.contains(volume)) return;
  table->owners[volume].stack =
      BeginsWithStack(volume, stack, "_") ? stack : shared.OwnerOf(volume, "_", {stack});
}

void AddMounts(const Reader& store, SharedNames& shared, OwnerTable* table) {
  // The first user of a volume decides its owner. So sort the uses: services that write to a volume
  // named after their own stack come first, and otherwise older services.
  std::vector<std::tuple<bool, WallTime, std::string, std::string>> uses;
  for (const auto& service : All<pb::Service>(store, By::All())) {
    const pb::Annotations& annotations = service->spec().annotations();
    const std::string& stack = model::StackOf(annotations);
    for (const model::Mount& mount : model::Of(*service).Mounts()) {
      if (!MountsVolume(mount)) continue;
      const std::string name = VolumeNameOf(mount.source(), annotations.name());
      table->present.insert(name);
      uses.emplace_back(!mount.writable() || !BeginsWithStack(name, stack, "_"),
                        ToWallTime(service->meta().created_at()), name, stack);
    }
    for (const model::Mount& mount : model::Of(service->previous_spec()).Mounts()) {
      const std::string name = VolumeNameOf(mount.source(), annotations.name());
      if (MountsVolume(mount) && IsPattern(name)) table->present.insert(name);
    }
  }
  std::ranges::sort(uses);
  for (const auto& [guest, created, name, stack] : uses) AddVolumeUser(name, stack, shared, table);
}

}  // namespace

std::vector<std::vector<std::string>> DeployerStacks(const Reader& store) {
  std::vector<std::vector<std::string>> all;
  for (const auto& resource : All<pb::Resource>(store, By::OfKind(kGrantKind))) {
    const auto grant = GrantIn(*resource);
    if (grant && grant->role() == api::Grant::DEPLOYER) {
      all.emplace_back(grant->stacks().begin(), grant->stacks().end());
    }
  }
  return all;
}

OwnerTable VolumeOwners(const Reader& store) {
  OwnerTable table;
  AddRecords(store, kOwnedVolume, &table);
  SharedNames shared(store);
  for (const auto& resource : All<pb::Resource>(store, By::OfKind(volumes::kCopyKind))) {
    swarmd::v1::LocalVolume copy;
    if (!copy.ParseFromString(resource->payload().value()) ||
        copy.volume().kind() != swarmd::v1::NodeVolume::NAMED) {
      continue;
    }
    table.present.insert(copy.volume().name());
    if (!copy.stack().empty()) AddVolumeUser(copy.volume().name(), copy.stack(), shared, &table);
  }
  AddMounts(store, shared, &table);
  return table;
}

OwnerTable ImageOwners(const Reader& store) {
  OwnerTable table;
  AddRecords(store, kOwnedImage, &table);
  // The plugin `images` stores the loaded names.
  for (const auto& resource : All<pb::Resource>(store, By::OfKind("image"))) {
    swarmd::v1::Image image;
    if (resource->payload().UnpackTo(&image)) table.present.insert(RepositoryOf(image.name()));
  }
  const auto has_owner = [&table](const std::string& name) { return table.owners.contains(name); };
  if (std::ranges::all_of(table.present, has_owner)) return table;
  std::map<std::string, std::set<std::string>> users;
  for (const auto& service : All<pb::Service>(store, By::All())) {
    const std::string name = RepositoryOf(service->spec().task().container().image());
    if (name.empty() || !table.present.contains(name) || has_owner(name)) continue;
    users[name].insert(model::StackOf(*service));
  }
  SharedNames shared(store);
  for (const auto& [name, stacks] : users) {
    std::string& owner = table.owners[name].stack;
    if (name.contains('/') || IsWellKnownImage(name)) continue;
    const bool fits = stacks.size() == 1 && BeginsWithStack(name, *stacks.begin(), "_-");
    owner = fits ? *stacks.begin() : shared.OwnerOf(name, "_-", stacks);
  }
  return table;
}

bool MountsVolume(const model::Mount& mount) {
  using enum model::Mount::Kind;
  return mount.Is(kVolume) || (mount.Is(kCluster) && !mount.source().empty());
}

std::string VolumeNameOf(std::string_view source, std::string_view service) {
  std::string fixed;
  bool varies = false;
  while (true) {
    const std::size_t open = source.find("{{");
    std::string text(source.substr(0, open));
    std::string_view action;
    if (open != std::string_view::npos) {
      const std::size_t close = source.find("}}", open);
      if (close != std::string_view::npos) {
        action = base::Trim(source.substr(open + 2, close - open - 2));
        source.remove_prefix(close + 2);
      }
      if (action == ".Service.Name" || action == ".Task.Name") {
        text += service;
      } else if (!IsPlainPlaceholder(action)) {
        // This template action can produce any text, and "{{-" removes the whitespace before it.
        if (!varies) fixed += text;
        return fixed.substr(0, fixed.find_last_not_of(" \t\r\n") + 1) + "*";
      }
    }
    if (varies && text.contains('_')) return fixed + "*";
    if (!varies) fixed += text;
    if (open == std::string_view::npos) return varies ? fixed + "#" : fixed;
    varies = varies || action != ".Service.Name";
  }
}

bool IsPattern(std::string_view volume) { return volume.ends_with('*') || volume.ends_with('#'); }

std::string_view FixedPart(std::string_view volume) {
  return volume.substr(0, volume.size() - (IsPattern(volume) ? 1 : 0));
}

bool MayBeSameVolume(std::string_view a, std::string_view b) {
  const auto covers = [](std::string_view pattern, std::string_view other) {
    const std::string_view fixed = FixedPart(pattern);
    return IsPattern(pattern) && FixedPart(other).starts_with(fixed) &&
           (pattern.ends_with('*') || other.find('_', fixed.size()) == std::string_view::npos);
  };
  return a == b || covers(a, b) || covers(b, a);
}

std::string RepositoryOf(const std::string& image) {
  const auto reference = registry::ParseReference(image);
  return reference.ok() ? reference->FamiliarName() : std::string();
}

bool IsWellKnownImage(std::string_view repository) {
  const std::string first(repository.substr(0, repository.find('/')));
  return kWellKnownImages.contains(" " + first + " ");
}

bool BeginsWithStack(std::string_view name, std::string_view stack, std::string_view separators) {
  return !stack.empty() && name.size() > stack.size() && name.starts_with(stack) &&
         separators.contains(name[stack.size()]);
}

}  // namespace swarm::access
