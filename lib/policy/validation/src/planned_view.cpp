#include "validation/planned_view.h"

#include <algorithm>

#include "base/strings.h"
#include "swarm/check.h"

namespace swarm::validation {
namespace {

using google::protobuf::Message;

template <class Fn>
decltype(auto) WithPlannedType(Table table, const Message& object, const Fn& fn) {
  if (table == Table::kNetwork) return fn(static_cast<const pb::Network&>(object));
  if (table == Table::kSecret) return fn(static_cast<const pb::Secret&>(object));
  if (table == Table::kConfig) return fn(static_cast<const pb::Config&>(object));
  SWARM_CHECK(table == Table::kService, "objects of this table cannot be planned");
  return fn(static_cast<const pb::Service&>(object));
}

bool ServiceFits(const pb::TaskSpec& task, const By& by) {
  const auto has = [&by](const auto& uses, auto id_of) {
    return std::ranges::find(uses, by.text, id_of) != uses.end();
  };
  switch (by.kind) {
    case By::Kind::kReferencedNetwork:
      return has(task.networks(), &pb::NetworkAttachmentConfig::target);
    case By::Kind::kReferencedSecret:
      return has(task.container().secrets(), &pb::SecretReference::secret_id);
    case By::Kind::kReferencedConfig:
      return has(task.container().configs(), &pb::ConfigReference::config_id);
    case By::Kind::kRuntime:
      return by.text == (task.has_container() ? "container" : task.generic().kind());
    default:
      return false;
  }
}

bool Fits(Table table, const Message& object, const By& by) {
  const pb::Annotations& annotations = AnnotationsOf(table, object);
  switch (by.kind) {
    case By::Kind::kAll:
      return true;
    case By::Kind::kOr:
      return std::ranges::any_of(by.any, [&](const By& one) { return Fits(table, object, one); });
    case By::Kind::kName:
      return base::EqualsIgnoreCase(annotations.name(), by.text);
    case By::Kind::kNamePrefix:
      return base::EqualsIgnoreCase(annotations.name().substr(0, by.text.size()), by.text);
    case By::Kind::kIdPrefix:
      return IdOf(table, object).starts_with(by.text);
    case By::Kind::kCustom:
    case By::Kind::kCustomPrefix:
      return std::ranges::any_of(annotations.indices(), [&by](const pb::IndexEntry& entry) {
        return entry.key() == by.text &&
               (by.kind == By::Kind::kCustom ? entry.val() == by.value
                                             : entry.val().starts_with(by.value));
      });
    default:
      return table == Table::kService &&
             ServiceFits(static_cast<const pb::Service&>(object).spec().task(), by);
  }
}

template <class Object, class Creation>
void PutNamed(const std::string& id, const Creation& creation, PlannedView* view) {
  auto object = std::make_shared<Object>();
  object->set_id(id);
  *object->mutable_spec()->mutable_annotations() = creation.spec().annotations();
  view->Put(TableOf<Object>::value, id, std::move(object));
}

}  // namespace

const std::string& IdOf(Table table, const Message& object) {
  return WithPlannedType(table, object,
                         [](const auto& typed) -> const std::string& { return typed.id(); });
}

const pb::Annotations& AnnotationsOf(Table table, const Message& object) {
  return WithPlannedType(table, object, [](const auto& typed) -> const pb::Annotations& {
    return typed.spec().annotations();
  });
}

void PlannedView::Put(Table table, const std::string& id, MessagePtr object) {
  planned_.at(static_cast<std::size_t>(table))[id] = std::move(object);
}

void PlannedView::PutStandIn(const Write& write) {
  if (write.has_create_network()) PutNamed<pb::Network>(write.id(), write.create_network(), this);
  if (write.has_create_secret()) PutNamed<pb::Secret>(write.id(), write.create_secret(), this);
  if (write.has_create_config()) PutNamed<pb::Config>(write.id(), write.create_config(), this);
}

bool PlannedView::IsPlanned(Table table, std::string_view id) const {
  return id.starts_with(kPlannedIdPrefix) || Of(table).contains(id);
}

MessagePtr PlannedView::GetMessage(Table table, std::string_view id) const noexcept {
  const auto found = Of(table).find(id);
  return found != Of(table).end() ? found->second : stored_->GetMessage(table, id);
}

Status PlannedView::FindMessages(Table table, const By& by,
                                 Function<bool(const MessagePtr&)> visit) const noexcept {
  const Objects& planned = Of(table);
  if (planned.empty()) return stored_->FindMessages(table, by, std::move(visit));
  bool more = true;
  SWARM_RETURN_IF_ERROR(stored_->FindMessages(table, by, [&](const MessagePtr& object) {
    if (!planned.contains(IdOf(table, *object))) more = visit(object);
    return more;
  }));
  for (const auto& [id, object] : planned) {
    if (more && object && Fits(table, *object, by)) more = visit(object);
  }
  return Status::Ok();
}

std::size_t PlannedView::Count(Table table) const noexcept {
  std::size_t count = stored_->Count(table);
  for (const auto& [id, object] : Of(table)) {
    if (object) ++count;
    if (stored_->GetMessage(table, id)) --count;
  }
  return count;
}

}  // namespace swarm::validation
