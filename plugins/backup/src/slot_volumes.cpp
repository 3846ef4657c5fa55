#include "slot_volumes.h"

#include "volumes/stored_copies.h"
#include "volumes/task_mounts.h"

namespace swarm::backup {
namespace {

// Returns the name without its hash, or "" if it is not the name of a slot's volume.
std::string StemOf(const std::string& name) {
  constexpr std::size_t kHashDigits = 8;
  const std::size_t hash = name.rfind('.') + 1;
  const bool fits = volumes::MayNameSlotVolume(name) && !name.starts_with('/') &&
                    name.size() == hash + kHashDigits &&
                    name.find_first_not_of("0123456789abcdef", hash) == std::string::npos;
  return fits ? name.substr(0, hash) : "";
}

std::string ServiceNameIn(const std::string& name) { return name.substr(0, name.find('.')); }

}  // namespace

bool AreOfOneSlot(const std::string& a, const std::string& b) {
  return !StemOf(a).empty() && StemOf(a) == StemOf(b);
}

bool IsOfExistingSlot(const Reader& store, const api::LocalVolume& copy) {
  return copy.volume().has_slot() &&
         store.Get<pb::Service>(copy.volume().slot().service_id()) != nullptr;
}

bool IsOfRemovedSlot(const Reader& store, const api::LocalVolume& copy) {
  return !StemOf(copy.volume().name()).empty() && !IsOfExistingSlot(store, copy);
}

std::string SuccessorOf(const Reader& store, const api::LocalVolume& former) {
  const std::string& name = former.volume().name();
  for (const api::LocalVolume& copy :
       volumes::StoredCopies(store, ServiceNameIn(name), volumes::kCopyUserIndex)) {
    if (AreOfOneSlot(copy.volume().name(), name) && IsOfExistingSlot(store, copy))
      return copy.volume().name();
  }
  return "";
}

std::string SuccessorWarning(const Reader& store, const api::LocalVolume& former,
                             const std::string& backup_id) {
  const std::string& name = former.volume().name();
  const std::string successor = SuccessorOf(store, former);
  const std::string target = successor.empty() ? "NEW" : successor;
  std::string command = backup_id.empty()
                            ? "volume copy " + name + " " + target + " --replace --stop"
                            : "backup restore " + target + " --id " + backup_id;
  // A global service has the slot 0, and a volume of the same name on each node.
  if (name.starts_with(ServiceNameIn(name) + ".0."))
    command += (backup_id.empty() ? " --from " : " --node ") + former.hostname();
  return "service " + ServiceNameIn(name) +
         " starts empty when it is created again, because it gets a new anonymous volume in place "
         "of " +
         name + "; to give it the former files, run `swarmctl " + command + "`" +
         (successor.empty() ? " once it runs, where NEW is the name that `swarmctl volume ls` shows"
                            : "");
}

}  // namespace swarm::backup
