#include "watch_selector.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "errors.h"
#include "stored_object.h"

namespace swarm::controlapi {
namespace {

using Case = pb::SelectBy::ByCase;

std::optional<Table> TableOfKind(std::string_view kind) {
  constexpr Table kTables[] = {Table::kNode,    Table::kService, Table::kTask,
                               Table::kNetwork, Table::kCluster, Table::kSecret,
                               Table::kConfig,  Table::kVolume,  Table::kExtension};
  for (const Table table : kTables) {
    if (TableName(table) == kind) return table;
  }
  return std::nullopt;
}

// Returns one bit for each part of an object that the filter looks at. Two filters of one entry
// conflict if they share a bit. Returns 0 if the filter does not apply to the table.
std::uint32_t PartsOf(Case by, Table table) {
  const bool task = table == Table::kTask;
  const bool node = table == Table::kNode;
  const bool runs = task || table == Table::kService;
  switch (by) {
    case Case::kId:
    case Case::kIdPrefix:
      return 1U << 0;
    case Case::kName:
    case Case::kNamePrefix:
      return 1U << 1;
    case Case::kCustom:
    case Case::kCustomPrefix:
      return 1U << 2;
    case Case::kServiceId:
      return task ? 1U << 3 : 0;
    case Case::kNodeId:
      return task ? 1U << 4 : 0;
    case Case::kSlot:
      return task ? 1U << 3 | 1U << 5 : 0;
    case Case::kDesiredState:
      return task ? 1U << 6 : 0;
    case Case::kRole:
      return node ? 1U << 7 : 0;
    case Case::kMembership:
      return node ? 1U << 8 : 0;
    case Case::kKind:
      return table == Table::kResource ? 1U << 9 : 0;
    case Case::kReferencedNetworkId:
      return runs ? 1U << 10 : 0;
    case Case::kReferencedSecretId:
      return runs ? 1U << 11 : 0;
    case Case::kReferencedConfigId:
      return runs ? 1U << 12 : 0;
    case Case::BY_NOT_SET:
      break;
  }
  return 0;
}

// The fields that filters can check in objects of every kind.
struct Common {
  std::string_view id;
  std::optional<std::string_view> name;  // absent for a node without a description
  const pb::Annotations& annotations;
};

Common CommonOf(const Task& task) {
  const pb::Annotations& own =
      task.extras ? task.extras->annotations : pb::Annotations::default_instance();
  return {task.id, own.name(), own};
}

template <class Object>
Common CommonOf(const Object& object) {
  const pb::Annotations& annotations = AnnotationsOf(object);
  return {object.id(), annotations.name(), annotations};
}

Common CommonOf(const pb::Node& node) {
  std::optional<std::string_view> name;
  if (node.has_description()) name = node.description().hostname();
  return {node.id(), name, node.spec().annotations()};
}

template <class Fits>
bool AnyIndex(const pb::Annotations& annotations, const pb::SelectByCustom& by, Fits fits) {
  return std::ranges::any_of(annotations.indices(), [&](const pb::IndexEntry& entry) {
    return entry.key() == by.index() && fits(std::string_view(entry.val()), by.value());
  });
}

bool FitsCommon(const pb::SelectBy& by, const Common& object) {
  const auto equal = [](std::string_view text, const std::string& wanted) {
    return text == wanted;
  };
  const auto begins = [](std::string_view text, const std::string& prefix) {
    return text.starts_with(prefix);
  };
  switch (by.By_case()) {
    case Case::kId:
      return object.id == by.id();
    case Case::kIdPrefix:
      return object.id.starts_with(by.id_prefix());
    case Case::kName:
      return object.name == by.name();
    case Case::kNamePrefix:
      return object.name && object.name->starts_with(by.name_prefix());
    case Case::kCustom:
      return AnyIndex(object.annotations, by.custom(), equal);
    case Case::kCustomPrefix:
      return AnyIndex(object.annotations, by.custom_prefix(), begins);
    default:
      return true;
  }
}

template <class List, class IdOf>
bool Refers(const List& list, const std::string& id, IdOf id_of) {
  return std::ranges::any_of(list, [&](const auto& item) { return id_of(item) == id; });
}

// `networks` are the networks that the service or the task is attached to.
template <class Networks>
bool FitsReferences(const pb::SelectBy& by, const pb::TaskSpec& spec, const Networks& networks) {
  switch (by.By_case()) {
    case Case::kReferencedNetworkId:
      return Refers(networks, by.referenced_network_id(), [](const auto& n) { return n.target(); });
    case Case::kReferencedSecretId:
      return Refers(spec.container().secrets(), by.referenced_secret_id(),
                    [](const auto& s) { return s.secret_id(); });
    case Case::kReferencedConfigId:
      return Refers(spec.container().configs(), by.referenced_config_id(),
                    [](const auto& c) { return c.config_id(); });
    default:
      return true;
  }
}

bool FitsOwn(const pb::SelectBy& by, const Task& task) {
  switch (by.By_case()) {
    case Case::kServiceId:
      return task.service_id == by.service_id();
    case Case::kNodeId:
      return task.node_id == by.node_id();
    case Case::kSlot:
      return task.service_id == by.slot().service_id() && task.slot == by.slot().slot();
    case Case::kDesiredState:
      return task.desired_state == by.desired_state();
    default:
      return !task.spec || FitsReferences(by, *task.spec, task.spec->networks());
  }
}

bool FitsOwn(const pb::SelectBy& by, const pb::Node& node) {
  if (by.has_role()) return node.role() == by.role();
  return !by.has_membership() || node.spec().membership() == by.membership();
}

// The service's own list of networks is deprecated, and counts only if the task spec's list is
// empty.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
bool FitsOwn(const pb::SelectBy& by, const pb::Service& service) {
  const auto& networks = service.spec().task().networks();
  return FitsReferences(by, service.spec().task(),
                        networks.empty() ? service.spec().networks() : networks);
}
#pragma GCC diagnostic pop

template <class Object>
bool FitsOwn(const pb::SelectBy&, const Object&) {
  return true;
}

template <class Object>
bool FitsAll(const std::vector<pb::SelectBy>& filters, const Object& object) {
  const Common common = CommonOf(object);
  return std::ranges::all_of(filters, [&](const pb::SelectBy& by) {
    return FitsCommon(by, common) && FitsOwn(by, object);
  });
}

}  // namespace

pb::WatchActionKind ActionOf(Change change) {
  switch (change) {
    case Change::kCreate:
      return pb::WATCH_ACTION_CREATE;
    case Change::kUpdate:
      return pb::WATCH_ACTION_UPDATE;
    case Change::kRemove:
      break;
  }
  return pb::WATCH_ACTION_REMOVE;
}

Result<WatchSelector::Entry> WatchSelector::Read(const pb::WatchRequest::WatchEntry& entry) {
  if (entry.kind().empty()) return Invalid("no kind of object specified");
  Entry out;
  const auto table = TableOfKind(entry.kind());
  // Any other word, even "resource", names a kind of resources.
  out.table = table.value_or(Table::kResource);
  if (!table) out.kind = entry.kind();
  std::uint32_t taken = table ? 0 : PartsOf(Case::kKind, Table::kResource);
  for (const pb::SelectBy& by : entry.filters()) {
    const std::uint32_t parts = PartsOf(by.By_case(), out.table);
    if ((taken & parts) != 0) return Invalid("conflicting filters specified");
    taken |= parts;
    if (parts != 0) out.filters.push_back(by);
  }
  constexpr std::uint32_t kActions =
      pb::WATCH_ACTION_CREATE | pb::WATCH_ACTION_UPDATE | pb::WATCH_ACTION_REMOVE;
  out.actions = static_cast<std::uint32_t>(entry.action()) & kActions;
  if (out.actions == 0) return Invalid("unrecognized action");
  return out;
}

Result<WatchSelector> WatchSelector::From(const pb::WatchRequest& request) {
  WatchSelector out;
  for (const auto& entry : request.entries()) {
    SWARM_ASSIGN_OR_RETURN(Entry read, Read(entry));
    out.entries_.push_back(std::move(read));
  }
  return out;
}

bool WatchSelector::Fits(const Event& event) const {
  return std::ranges::any_of(entries_, [&event](const Entry& entry) {
    if (entry.table != event.table ||
        (entry.actions & static_cast<std::uint32_t>(ActionOf(event.change))) == 0)
      return false;
    if (event.table == Table::kTask) return FitsAll(entry.filters, *event.task);
    return WithType(event.table, *event.object, [&entry](const auto& object) {
      if constexpr (std::is_same_v<std::remove_cvref_t<decltype(object)>, pb::Resource>) {
        if (object.kind() != entry.kind) return false;
      }
      return FitsAll(entry.filters, object);
    });
  });
}

std::vector<Table> WatchSelector::tables() const {
  std::vector<Table> out;
  for (const Entry& entry : entries_) {
    if (!std::ranges::contains(out, entry.table)) out.push_back(entry.table);
  }
  return out;
}

}  // namespace swarm::controlapi
