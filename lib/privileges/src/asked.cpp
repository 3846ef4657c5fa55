// What a service asks for: by its labels, and by what Docker Swarm knows itself.
#include <algorithm>

#include "base/strings.h"
#include "privileges/grant.h"
#include "privileges/labels.h"
#include "swarm/store.h"

namespace swarm::privileges {
namespace {

class List {
 public:
  void Add(Kind kind, const std::string& what = "", bool open = false) {
    Asked asked{kind, open ? "" : what, open};
    if (std::find(all_.begin(), all_.end(), asked) == all_.end()) all_.push_back(std::move(asked));
  }
  std::vector<Asked> Take() && { return std::move(all_); }

 private:
  std::vector<Asked> all_;
};

// Engines take "CAP_NET_ADMIN", "net_admin" and "NET_ADMIN".
void AddCapability(std::string_view text, List* out) {
  std::string name = base::ToUpper(text);
  if (name.starts_with("CAP_")) name.erase(0, 4);
  // "ALL" is no name that a pattern should meet by chance.
  out->Add(Kind::kCapability, name, name == "ALL");
}

// The folder as the node will see it. A template is expanded there, and ".." leads elsewhere.
void AddFolder(std::string path, List* out) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  const bool open = path.find("{{") != path.npos || path.find("/../") != path.npos ||
                    path.ends_with("/..") || path.find("//") != path.npos ||
                    path.find("/./") != path.npos;
  out->Add(Kind::kMount, path, open);
}

void AddMount(const pb::Mount& mount, List* out) {
  if (mount.type() == pb::Mount::BIND || mount.type() == pb::Mount::NPIPE) {
    return AddFolder(mount.source(), out);
  }
  if (mount.type() != pb::Mount::VOLUME) return;
  // The engine's own driver also mounts folders and disks of the node.
  const auto& driver = mount.volume_options().driver_config();
  if (!driver.name().empty() && driver.name() != "local") return;
  const auto device = driver.options().find("device");
  if (device == driver.options().end()) return;
  const bool local =
      device->second.starts_with('/') || device->second.find("{{") != std::string::npos;
  if (local) AddFolder(device->second, out);
}

bool IsHostNetwork(const std::string& target, const Reader* objects) {
  if (target == "host") return true;
  const auto network = objects ? objects->Get<pb::Network>(target) : nullptr;
  return network && network->spec().driver_config().name() == "host";
}

std::vector<Asked> ListOf(const pb::ServiceSpec& spec, const Labelled& labelled,
                          const Reader* objects) {
  List out;
  if (labelled.privileged) out.Add(Kind::kPrivileged);
  for (const Device& device : labelled.devices) out.Add(Kind::kDevice, device.on_host);
  if (labelled.gpus) out.Add(Kind::kGpus);
  const pb::ContainerSpec& container = spec.task().container();
  for (const std::string& name : container.capability_add()) AddCapability(name, &out);
  for (const pb::Mount& mount : container.mounts()) AddMount(mount, &out);
  for (const auto& network : spec.task().networks()) {
    if (IsHostNetwork(network.target(), objects)) out.Add(Kind::kHostNetwork);
  }
  return std::move(out).Take();
}

}  // namespace

Result<std::vector<Asked>> AskedBy(const pb::ServiceSpec& spec, const Reader* objects) {
  SWARM_ASSIGN_OR_RETURN(const Labelled labelled, ReadLabels(spec));
  return ListOf(spec, labelled, objects);
}

Result<std::vector<Asked>> NewlyAskedBy(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored,
                                        const Reader* objects) {
  if (!stored) return AskedBy(spec, objects);
  const auto labelled = ReadLabels(spec);
  const auto had = ReadLabels(*stored);
  // Another manager took what cannot be read. No node gives anything for it, and the service must
  // stay changeable.
  if (!labelled.ok() && labelled.status() != had.status()) return labelled.status();
  std::vector<Asked> asked = ListOf(spec, labelled.ok() ? *labelled : Labelled(), objects);
  if (asked.empty() || !IsSameProgram(spec.task(), stored->task())) return asked;
  const std::vector<Asked> before = ListOf(*stored, had.ok() ? *had : Labelled(), objects);
  std::erase_if(asked, [&before](const Asked& one) {
    return std::find(before.begin(), before.end(), one) != before.end();
  });
  return asked;
}

}  // namespace swarm::privileges
