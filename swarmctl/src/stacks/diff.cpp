#include "stacks/diff.h"

#include <absl/strings/str_cat.h>
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <utility>

#include "convert/equivalence.h"
#include "manager/payloads.h"
#include "output/words.h"
#include "service/defaults.h"

namespace swarm::ctl {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr const char* kNoValue = "(none)";

// What tells an element of a list from the others if their order means nothing; otherwise "".
std::string ElementKey(const Message& element) {
  using google::protobuf::DynamicCastToGenerated;
  if (const auto* mount = DynamicCastToGenerated<pb::Mount>(&element)) return mount->target();
  if (const auto* use = DynamicCastToGenerated<pb::SecretReference>(&element)) {
    return use->file().name();
  }
  if (const auto* use = DynamicCastToGenerated<pb::ConfigReference>(&element)) {
    return use->has_file() ? use->file().name() : use->config_name();
  }
  if (const auto* use = DynamicCastToGenerated<pb::NetworkAttachmentConfig>(&element)) {
    return use->target();
  }
  if (const auto* limit = DynamicCastToGenerated<pb::ContainerSpec::Ulimit>(&element)) {
    return limit->name();
  }
  if (const auto* port = DynamicCastToGenerated<pb::PortConfig>(&element)) {
    return absl::StrCat(port->published_port(), ":", port->target_port(), "/",
                        ToLower(pb::PortConfig::Protocol_Name(port->protocol())));
  }
  return "";
}

// The values of a message by their paths.
class FlatMessage {
 public:
  struct Value {
    std::string text;
    std::string if_absent;  // what is shown for the other message if that lacks the path
    bool hidden;
  };

  explicit FlatMessage(const Message& message) {
    printer_.SetUseUtf8StringEscaping(true);
    AddFields(message, "");
  }
  const std::map<std::string, Value>& values() const { return values_; }

 private:
  // The options of drivers often have passwords, as those of network file systems do.
  static bool IsConfidential(const FieldDescriptor& field) {
    return field.name() == "env" || field.name() == "registry_auth" ||
           (field.name() == "options" && field.containing_type() == pb::Driver::descriptor());
  }

  std::string Print(const Message& message, const FieldDescriptor* field, int index = -1) const {
    std::string out;
    printer_.PrintFieldValueToString(message, field, index, &out);
    return out;
  }

  void Add(const std::string& path, const std::string& text, bool hidden = false,
           const std::string& if_absent = kNoValue) {
    const auto [value, fresh] = values_.try_emplace(path, Value{text, if_absent, hidden});
    if (!fresh) absl::StrAppend(&value->second.text, " ", text);
  }

  void AddFields(const Message& message, const std::string& prefix) {
    const auto& of = *message.GetReflection();
    std::vector<const FieldDescriptor*> fields;
    of.ListFields(message, &fields);
    for (const FieldDescriptor* field : fields) {
      const std::string path = prefix + field->name();
      if (field->is_repeated()) {
        for (int i = 0; i < of.FieldSize(message, field); ++i) AddElement(message, field, i, path);
      } else if (field->message_type() != nullptr) {
        if (field->containing_oneof() != nullptr) Add(path, "set");
        AddPart(of.GetMessage(message, field), path);
      } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING ||
                 path.find('[') != path.npos) {
        Add(path, Print(message, field), IsConfidential(*field));
      } else {
        const Message& empty = *of.GetMessageFactory()->GetPrototype(message.GetDescriptor());
        Add(path, Print(message, field), false, Print(empty, field));
      }
    }
  }

  void AddPart(const Message& part, const std::string& path) {
    using google::protobuf::Duration;
    if (const auto* time = google::protobuf::DynamicCastToGenerated<Duration>(&part)) {
      if (time->ByteSizeLong() != 0) Add(path, DurationText(*time), false, "0s");
    } else if (part.GetDescriptor()->file()->name() == "google/protobuf/wrappers.proto") {
      Add(path, Print(part, part.GetDescriptor()->field(0)));
    } else {
      AddFields(part, path + ".");
    }
  }

  void AddElement(const Message& message, const FieldDescriptor* field, int index,
                  const std::string& path) {
    const auto& of = *message.GetReflection();
    if (field->name() == "env") {
      const std::string text = of.GetRepeatedString(message, field, index);
      return Add(absl::StrCat(path, "[", text.substr(0, text.find('=')), "]"), text, true);
    }
    if (field->message_type() == nullptr) return Add(path, Print(message, field, index));
    const Message& element = of.GetRepeatedMessage(message, field, index);
    if (field->is_map()) {
      const auto* entry = field->message_type();
      const std::string key = element.GetReflection()->GetString(element, entry->map_key());
      return Add(absl::StrCat(path, "[", key, "]"), Print(element, entry->map_value()),
                 IsConfidential(*field));
    }
    const std::string key = ElementKey(element);
    AddFields(element, absl::StrCat(path, "[", key.empty() ? std::to_string(index) : key, "]."));
  }

  google::protobuf::TextFormat::Printer printer_;
  std::map<std::string, Value> values_;
};

// People know objects by their names, so the result has no IDs.
pb::ServiceSpec NormalService(pb::ServiceSpec spec,
                              const std::map<std::string, std::string>& network_names) {
  for (auto& use : *spec.mutable_task()->mutable_networks()) {
    const auto name = network_names.find(use.target());
    if (name != network_names.end()) use.set_target(name->second);
  }
  spec = convert::Canonical(std::move(spec));
  services::InsertServiceDefaults(&spec);
  for (auto& use : *Secrets::Uses(&spec)) use.clear_secret_id();
  for (auto& use : *Configs::Uses(&spec)) use.clear_config_id();
  return spec;
}

pb::NetworkSpec NormalNetwork(pb::NetworkSpec spec) {
  spec.mutable_annotations()->clear_name();
  if (spec.driver_config().name().empty()) spec.mutable_driver_config()->set_name("overlay");
  if (spec.ipam().driver().name().empty())
    spec.mutable_ipam()->mutable_driver()->set_name("default");
  for (auto& config : *spec.mutable_ipam()->mutable_configs()) config.clear_family();
  return spec;
}

}  // namespace

std::vector<FieldChange> DiffMessages(const Message& before, const Message& after) {
  const FlatMessage from(before);
  const FlatMessage to(after);
  const auto shown = [](const FlatMessage::Value& value) {
    return value.hidden ? std::string("(hidden)") : value.text;
  };
  std::vector<FieldChange> out;
  for (const auto& [path, value] : from.values()) {
    const auto other = to.values().find(path);
    if (other == to.values().end()) {
      out.push_back({path, shown(value), value.if_absent});
    } else if (other->second.text != value.text) {
      out.push_back({path, shown(value), shown(other->second)});
    }
  }
  for (const auto& [path, value] : to.values()) {
    if (!from.values().contains(path)) out.push_back({path, value.if_absent, shown(value)});
  }
  std::ranges::sort(out, {}, &FieldChange::field);
  return out;
}

std::vector<FieldChange> DiffServices(const pb::ServiceSpec& before, const pb::ServiceSpec& after,
                                      const std::map<std::string, std::string>& network_names) {
  return DiffMessages(NormalService(before, network_names), NormalService(after, network_names));
}

std::vector<FieldChange> DiffNetworks(const pb::NetworkSpec& before, const pb::NetworkSpec& after) {
  pb::NetworkSpec stored = NormalNetwork(before);
  // A manager writes the gateway that it has chosen into the specification.
  for (int i = 0; i < std::min(stored.ipam().configs_size(), after.ipam().configs_size()); ++i) {
    if (!after.ipam().configs(i).gateway().empty()) continue;
    stored.mutable_ipam()->mutable_configs(i)->clear_gateway();
  }
  return DiffMessages(stored, NormalNetwork(after));
}

std::string ChangesText(const std::vector<FieldChange>& changes) {
  std::string out;
  for (const FieldChange& change : changes) {
    absl::StrAppend(&out, out.empty() ? "" : ", ", change.Text());
  }
  return out;
}

}  // namespace swarm::ctl
