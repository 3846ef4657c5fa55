#include "name_directory.h"

#include "attachment/service_names.h"
#include "model/stack.h"

namespace swarm::dispatcher {
namespace {

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
const auto& NetworksIn(const pb::ServiceSpec& spec) {
  return spec.task().networks().empty() ? spec.networks() : spec.task().networks();
}
#pragma GCC diagnostic pop

void AppendEntries(const std::map<std::string, std::string>& entries, pb::Config& list) {
  std::string& data = *list.mutable_spec()->mutable_data();
  for (const auto& [id, entry] : entries) data += entry;
}

}  // namespace

void NameDirectory::Set(const pb::Service& service) {
  const pb::Annotations& annotations = service.spec().annotations();
  Entries entries;
  for (const auto& virtual_ip : service.endpoint().virtual_ips()) {
    for (const pb::NetworkAttachmentConfig& use : NetworksIn(service.spec())) {
      if (use.target() != virtual_ip.network_id() || virtual_ip.addr().empty()) continue;
      entries[{use.target(), model::StackOf(annotations)}] = attachment::EncodeNamedService(
          {annotations.name(), virtual_ip.addr(), {use.aliases().begin(), use.aliases().end()}});
    }
  }
  Replace(service.id(), std::move(entries));
}

void NameDirectory::Replace(const std::string& service_id, Entries entries) {
  Entries& known = services_[service_id];
  if (known != entries) {
    for (const auto& [scope, entry] : known) Put(scope, service_id, "");
    for (const auto& [scope, entry] : entries) Put(scope, service_id, entry);
    known = std::move(entries);
  }
  if (known.empty()) services_.erase(service_id);
}

void NameDirectory::Put(const NameScope& scope, const std::string& service_id,
                        const std::string& entry) {
  Network& network = networks_[scope.first];
  Stack& stack = network.stacks[scope.second];
  network.list = stack.list = nullptr;
  const std::size_t replaced = std::exchange(stack.entries[service_id], entry).size();
  network.bytes = network.bytes - replaced + entry.size();
  stack.bytes = stack.bytes - replaced + entry.size();
  if (entry.empty()) stack.entries.erase(service_id);
  if (stack.entries.empty()) network.stacks.erase(scope.second);
  if (network.stacks.empty()) networks_.erase(scope.first);
  ++version_;
  changed_.insert(scope.first);
}

NameDirectory::List NameDirectory::Find(const NameScope& scope) {
  const auto found = networks_.find(scope.first);
  if (found == networks_.end()) return nullptr;
  Network& network = found->second;
  const bool whole = network.bytes <= kLongestNameList;
  const auto own = network.stacks.find(scope.second);
  // Send no partial list: it would change with each new service, and drop names that used to
  // resolve.
  if (!whole && (own == network.stacks.end() || own->second.bytes > kLongestNameList)) {
    return nullptr;
  }
  List& cached = whole ? network.list : own->second.list;
  if (cached) return cached;
  auto list = std::make_shared<pb::Config>();
  list->set_id(attachment::NameListId(scope.first, whole ? "" : scope.second));
  if (whole) {
    for (const auto& [name, stack] : network.stacks) AppendEntries(stack.entries, *list);
  } else {
    AppendEntries(own->second.entries, *list);
  }
  cached = std::move(list);
  return cached;
}

}  // namespace swarm::dispatcher
