#include "table.h"

#include <algorithm>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "base/strings.h"
#include "swarm/check.h"
#include "swarm/store_errors.h"

namespace swarm::store {
namespace {

Status InvalidSelector() {
  return {Code::kInvalidArgument, std::string(store_errors::kInvalidFindBy)};
}

// The index behind a selector that asks for one value of one index.
std::optional<IndexId> IndexBehind(By::Kind kind) {
  switch (kind) {
    case By::Kind::kCustom:
    case By::Kind::kCustomPrefix:
      return IndexId::kCustom;
    case By::Kind::kRuntime:
      return IndexId::kRuntime;
    case By::Kind::kReferencedNetwork:
      return IndexId::kNetwork;
    case By::Kind::kReferencedSecret:
      return IndexId::kSecret;
    case By::Kind::kReferencedConfig:
      return IndexId::kConfig;
    case By::Kind::kNode:
      return IndexId::kNode;
    case By::Kind::kService:
      return IndexId::kService;
    case By::Kind::kSlot:
      return IndexId::kSlot;
    case By::Kind::kVolumeAttachment:
      return IndexId::kVolumeAttachment;
    case By::Kind::kRole:
      return IndexId::kRole;
    case By::Kind::kMembership:
      return IndexId::kMembership;
    case By::Kind::kKind:
      return IndexId::kKind;
    case By::Kind::kVolumeGroup:
      return IndexId::kVolumeGroup;
    case By::Kind::kDriver:
      return IndexId::kDriver;
    case By::Kind::kAll:
    case By::Kind::kOr:
    case By::Kind::kName:
    case By::Kind::kNamePrefix:
    case By::Kind::kIdPrefix:
    case By::Kind::kDesiredState:
    case By::Kind::kTaskState:
      break;
  }
  return std::nullopt;
}

bool IsNumeric(By::Kind kind) { return kind == By::Kind::kRole || kind == By::Kind::kMembership; }

Status CheckSelector(Table table, const By& by) {
  if (FlagFor(table, by) != 0) return Status::Ok();
  if (by.kind == By::Kind::kDesiredState || by.kind == By::Kind::kTaskState)
    return InvalidSelector();
  if (const auto index = IndexBehind(by.kind)) {
    return PositionOf(table, *index) < 0 ? InvalidSelector() : Status::Ok();
  }
  if (by.kind == By::Kind::kNamePrefix && table == Table::kExtension) return InvalidSelector();
  for (const By& branch : by.any) SWARM_RETURN_IF_ERROR(CheckSelector(table, branch));
  return Status::Ok();
}

using AnchorsByValue = std::unordered_map<std::string, std::vector<const Anchor*>>;

// In the order of the values. The anchors of one value keep theirs.
std::vector<ByValuePolicy::Entry> SortedEntries(const AnchorsByValue& anchors) {
  std::vector<const AnchorsByValue::value_type*> groups;
  std::size_t count = 0;
  for (const auto& group : anchors) {
    groups.push_back(&group);
    count += group.second.size();
  }
  std::ranges::sort(groups, {}, &AnchorsByValue::value_type::first);
  std::vector<ByValuePolicy::Entry> entries;
  entries.reserve(count);
  for (const auto* group : groups) {
    const Ref<KeyBlock> value = KeyBlock::Make(group->first);
    for (const Anchor* anchor : group->second) entries.push_back({value, anchor});
  }
  return entries;
}

}  // namespace

// One look-up under way.
class TableData::Search {
 public:
  Search(const TableData& table, Visit visit) : table_(table), visit_(std::move(visit)) {}

  void Run(const By& by) {
    if (const Flags flag = FlagFor(table_.table_, by)) return ByFlag(flag, by);
    switch (by.kind) {
      case By::Kind::kAll:
        return ById("");
      case By::Kind::kIdPrefix:
        return ById(by.text);
      case By::Kind::kName:
        return ByName(base::ToLower(by.text), false);
      case By::Kind::kNamePrefix:
        return ByName(base::ToLower(by.text), true);
      case By::Kind::kCustom:
        return ByValue(IndexId::kCustom, by.text + "|" + by.value, false);
      case By::Kind::kCustomPrefix:
        once_ = true;
        return ByValue(IndexId::kCustom, by.text + "|" + by.value, true);
      case By::Kind::kSlot:
        return BySlot(by.text, by.number);
      case By::Kind::kOr:
        once_ = true;
        for (const By& branch : by.any) {
          if (!stopped_) Run(branch);
        }
        return;
      default:
        return ByValue(*IndexBehind(by.kind),
                       IsNumeric(by.kind) ? std::to_string(by.number) : by.text, false);
    }
  }

 private:
  // Whether to go on.
  bool Hit(const Anchor* anchor, const ObjectPtr& object) {
    if (once_ && !seen_.insert(anchor).second) return true;
    stopped_ = !visit_(object);
    return !stopped_;
  }
  bool Hit(const Anchor* anchor) {
    const ObjectPtr* object = table_.Peek(anchor->id());
    SWARM_CHECK(object, "indices hold only objects of the table");
    return Hit(anchor, *object);
  }

  void ById(std::string_view prefix) {
    table_.objects_.WalkFrom(ByIdPolicy::Probe(prefix), [&](const ByIdPolicy::Entry& entry) {
      return entry.anchor->id().starts_with(prefix) && Hit(entry.anchor.get(), entry.object);
    });
  }
  void ByFlag(Flags flag, const By& by) {
    table_.objects_.WalkFlagged(flag, [&](const ByIdPolicy::Entry& entry) {
      return !Matches(by, AsTask(entry.object.get())) || Hit(entry.anchor.get(), entry.object);
    });
  }
  void ByName(const std::string& name, bool prefix) {
    table_.names_.WalkFrom({name, ""}, [&](const Anchor* anchor) {
      const bool match = prefix ? anchor->name().starts_with(name) : anchor->name() == name;
      return match && Hit(anchor);
    });
  }
  void ByValue(IndexId index, const std::string& value, bool prefix) {
    const auto& tree = table_.by_value_[static_cast<std::size_t>(PositionOf(table_.table_, index))];
    tree.WalkFrom({value, 0, ""}, [&](const ByValuePolicy::Entry& entry) {
      const std::string_view text = entry.value->text();
      return (prefix ? text.starts_with(value) : text == value) && Hit(entry.anchor);
    });
  }
  void BySlot(const std::string& service, std::uint64_t slot) {
    table_.slots_.WalkFrom({service, slot, ""}, [&](const BySlotPolicy::Entry& entry) {
      return entry.anchor->slot == slot && entry.value->text() == service && Hit(entry.anchor);
    });
  }

  const TableData& table_;
  Visit visit_;
  bool once_ = false;
  bool stopped_ = false;
  std::unordered_set<const Anchor*> seen_;
};

const ObjectPtr* TableData::Peek(std::string_view id) const {
  const ByIdPolicy::Entry* entry = objects_.Find(ByIdPolicy::Probe(id));
  return entry ? &entry->object : nullptr;
}

ObjectPtr TableData::Get(std::string_view id) const {
  const ObjectPtr* object = Peek(id);
  return object ? *object : nullptr;
}

std::string_view TableData::OwnerOfName(std::string_view name) const {
  std::string_view owner;
  names_.WalkFrom({name, ""}, [&](const Anchor* anchor) {
    if (anchor->name() == name) owner = anchor->id();
    return false;
  });
  return owner;
}

bool TableData::HasValue(IndexId index, std::string_view value) const {
  bool found = false;
  by_value_[static_cast<std::size_t>(PositionOf(table_, index))].WalkFrom(
      {value, 0, ""}, [&](const ByValuePolicy::Entry& entry) {
        found = entry.value->text() == value;
        return false;
      });
  return found;
}

void TableData::AddValue(std::size_t position, std::string_view value, const Anchor* anchor,
                         std::uint64_t edit) {
  if (IndicesOf(table_)[position] == IndexId::kSlot) {
    slots_.Put({KeyBlock::Make(value), anchor}, edit);
  } else {
    by_value_[position].Put({KeyBlock::Make(value), anchor}, edit);
  }
}

void TableData::RemoveValue(std::size_t position, std::string_view value, const Anchor* anchor,
                            std::uint64_t edit) {
  const bool removed = IndicesOf(table_)[position] == IndexId::kSlot
                           ? slots_.Erase({value, anchor->slot, anchor->id()}, edit)
                           : by_value_[position].Erase({value, 0, anchor->id()}, edit);
  SWARM_CHECK(removed, "an index has every value of every object");
}

void TableData::AddToIndices(const Anchor* anchor, const void* object, std::uint64_t edit) {
  if (anchor->has_name) names_.Put(anchor, edit);
  const auto indices = IndicesOf(table_);
  for (std::size_t i = 0; i < indices.size(); ++i) {
    for (const std::string& v : ValuesOf(table_, indices[i], object)) AddValue(i, v, anchor, edit);
  }
}

void TableData::RemoveFromIndices(const Anchor* anchor, const void* object, std::uint64_t edit) {
  if (anchor->has_name) names_.Erase({anchor->name(), anchor->id()}, edit);
  const auto indices = IndicesOf(table_);
  for (std::size_t i = 0; i < indices.size(); ++i) {
    for (const std::string& v : ValuesOf(table_, indices[i], object)) {
      RemoveValue(i, v, anchor, edit);
    }
  }
}

void TableData::MoveInIndices(const Anchor* anchor, const void* before, const void* after,
                              std::uint64_t edit) {
  const auto indices = IndicesOf(table_);
  for (std::size_t i = 0; i < indices.size(); ++i) {
    if (!MayDiffer(table_, indices[i], before, after)) continue;
    const auto was = ValuesOf(table_, indices[i], before);
    const auto is = ValuesOf(table_, indices[i], after);
    for (const std::string& v : was) {
      if (!std::ranges::binary_search(is, v)) RemoveValue(i, v, anchor, edit);
    }
    for (const std::string& v : is) {
      if (!std::ranges::binary_search(was, v)) AddValue(i, v, anchor, edit);
    }
  }
}

const Anchor* TableData::AddById(ObjectPtr object, std::uint64_t edit) {
  Ref<Anchor> anchor = MakeAnchor(table_, object.get());
  const Anchor* borrowed = anchor.get();
  objects_.Put({table_, std::move(anchor), std::move(object)}, edit);
  return borrowed;
}

void TableData::Put(ObjectPtr object, std::uint64_t edit) {
  const void* now = object.get();
  if (const ByIdPolicy::Entry* found = objects_.Find(ByIdPolicy::Probe(IdOf(table_, now)))) {
    // Kept until the indices have let go of it.
    const ByIdPolicy::Entry before = *found;
    if (FitsAnchor(table_, now, before.object.get(), *before.anchor)) {
      objects_.Put({table_, before.anchor, std::move(object)}, edit);
      return MoveInIndices(before.anchor.get(), before.object.get(), now, edit);
    }
    RemoveFromIndices(before.anchor.get(), before.object.get(), edit);
  }
  AddToIndices(AddById(std::move(object), edit), now, edit);
}

void TableData::Load(const std::vector<ObjectPtr>& objects, std::uint64_t edit) {
  if (table_ == Table::kTask) LoadSortedTasks(objects, edit);
  for (std::size_t next = size(); next < objects.size(); ++next) Put(objects[next], edit);
}

void TableData::LoadSortedTasks(const std::vector<ObjectPtr>& tasks, std::uint64_t edit) {
  const auto indices = IndicesOf(table_);
  std::vector<AnchorsByValue> values(indices.size());
  std::vector<ByIdPolicy::Entry> by_id;
  by_id.reserve(tasks.size());
  for (const ObjectPtr& task : tasks) {
    if (!by_id.empty() && IdOf(table_, task.get()) <= by_id.back().anchor->id()) break;
    by_id.emplace_back(table_, MakeAnchor(table_, task.get()), task);
    for (std::size_t i = 0; i < indices.size(); ++i) {
      if (indices[i] == IndexId::kSlot) continue;
      for (const std::string& value : ValuesOf(table_, indices[i], task.get())) {
        values[i][value].push_back(by_id.back().anchor.get());
      }
    }
  }
  objects_ = Tree<ByIdPolicy>::FromSorted(std::move(by_id), edit);
  for (std::size_t i = 0; i < indices.size(); ++i) {
    by_value_[i] = Tree<ByValuePolicy>::FromSorted(SortedEntries(values[i]), edit);
  }
  auto& services = values[static_cast<std::size_t>(PositionOf(table_, IndexId::kService))];
  std::vector<const Anchor*> names;
  names.reserve(size());
  for (auto& [service, anchors] : services) {
    std::ranges::stable_sort(anchors, {}, &Anchor::slot);
    names.insert(names.end(), anchors.begin(), anchors.end());
  }
  slots_ = Tree<BySlotPolicy>::FromSorted(SortedEntries(services), edit);
  // The names of one service are neighbours already, so a merge sort stays mostly in the cache.
  std::ranges::stable_sort(names, [](const Anchor* a, const Anchor* b) {
    return ByNamePolicy::Compare(a, ByNamePolicy::ToProbe(b)) < 0;
  });
  names_ = Tree<ByNamePolicy>::FromSorted(std::move(names), edit);
}

void TableData::Erase(std::string_view id, std::uint64_t edit) {
  const ByIdPolicy::Entry* found = objects_.Find(ByIdPolicy::Probe(id));
  if (!found) return;
  const ByIdPolicy::Entry before = *found;
  RemoveFromIndices(before.anchor.get(), before.object.get(), edit);
  objects_.Erase(ByIdPolicy::Probe(before.anchor->id()), edit);
}

void TableData::VisitFrom(std::string_view id, Visit visit) const {
  objects_.WalkFrom(ByIdPolicy::Probe(id),
                    [&](const ByIdPolicy::Entry& entry) { return visit(entry.object); });
}

Status TableData::Find(const By& by, Visit visit) const {
  SWARM_RETURN_IF_ERROR(CheckSelector(table_, by));
  Search(*this, std::move(visit)).Run(by);
  return Status::Ok();
}

}  // namespace swarm::store
