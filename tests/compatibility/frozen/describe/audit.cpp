// Prints the audit records of a sample call to each method, when it succeeds, fails or is refused.
#include <google/protobuf/text_format.h>

#include <fstream>
#include <map>
#include <memory>
#include <set>
#include <type_traits>
#include <utility>

#include "base/strings.h"
#include "describe.h"
#include "fakes/world.h"
#include "methods.h"

namespace swarm::frozen {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// Makes messages in which each text is the name of its field, and each number is 1.
class Samples {
 public:
  Samples(const std::set<std::string>& fields, std::string method)
      : fields_(fields), method_(std::move(method)) {}

  Payload Of(const google::protobuf::Descriptor* type) {
    const std::shared_ptr<Message> message(
        google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
    Fill(*message);
    return Payload::FromMessage(message);
  }

 private:
  void Fill(Message& message) {
    const google::protobuf::Descriptor* type = message.GetDescriptor();
    if (!enclosing_.insert(type).second) return;
    const bool all = type->map_key() != nullptr || type->file()->package() == "google.protobuf";
    std::map<int, const FieldDescriptor*> by_number;
    for (int i = 0; i < type->field_count(); ++i) {
      const FieldDescriptor* field = type->field(i);
      if (all || fields_.contains(field->full_name())) by_number[field->number()] = field;
    }
    for (const auto& [number, field] : by_number) {
      // In a oneof, set the field that has the method's name, or else the first field.
      const auto* oneof = field->containing_oneof();
      if (oneof == nullptr || !message.GetReflection()->HasOneof(message, oneof) ||
          base::EqualsIgnoreCase(field->camelcase_name(), method_)) {
        Set(message, field);
      }
    }
    if (auto* annotations = dynamic_cast<pb::Annotations*>(&message)) {
      (*annotations->mutable_labels())["com.docker.stack.namespace"] = "stack";
    }
    if (auto* tokens = dynamic_cast<pb::JoinTokens*>(&message)) tokens->set_worker("SWMTKN");
    enclosing_.erase(type);
  }

  void Set(Message& message, const FieldDescriptor* field) {
    const auto* reflection = message.GetReflection();
    if (field->message_type() != nullptr) {
      return Fill(field->is_repeated() ? *reflection->AddMessage(&message, field)
                                       : *reflection->MutableMessage(&message, field));
    }
    const bool text = field->cpp_type() == FieldDescriptor::CPPTYPE_STRING;
    google::protobuf::TextFormat::ParseFieldValueFromString(text ? '"' + field->name() + '"' : "1",
                                                            field, &message);
  }

  const std::set<std::string>& fields_;
  const std::string method_;
  std::set<const google::protobuf::Descriptor*> enclosing_;
};

template <class Object>
void StoreObject(fakes::World& world, const std::string& id) {
  const auto object = std::make_shared<Object>();
  object->set_id(id);
  if constexpr (requires { object->spec(); }) {
    object->mutable_spec()->mutable_annotations()->set_name("stored");
  } else {
    object->mutable_annotations()->set_name("stored");
  }
  if constexpr (requires { object->kind(); }) object->set_kind("stored");
  if constexpr (std::is_same_v<Object, pb::Volume>)
    object->mutable_spec()->mutable_driver()->set_name("stored");
  world.Write([&object](Transaction& tx) { return tx.Create(object); });
}

// Stores the objects that the sample requests name.
void StoreObjects(fakes::World& world) {
  StoreObject<pb::Cluster>(world, "cluster_id");
  StoreObject<pb::Config>(world, "config_id");
  StoreObject<pb::Extension>(world, "extension_id");
  StoreObject<pb::Network>(world, "network_id");
  StoreObject<pb::Node>(world, "node_id");
  StoreObject<pb::Resource>(world, "resource_id");
  StoreObject<pb::Secret>(world, "secret_id");
  StoreObject<pb::Service>(world, "service_id");
  StoreObject<pb::Volume>(world, "volume_id");
  world.AddTask("task_id", "service_id");
}

void DescribeRecord(const std::string& subject, const audit::FinishedCall& call) {
  const auto record = audit::RecordOf(call);
  if (!record) return Fact(subject, ": no record");
  Fact(subject, ": ", record->method(), " ", record->outcome(), " by ", record->user_kind(), ":",
       record->user(), " from=", record->from(), " kind=", record->kind(), " id=", record->id(),
       " name=", record->name(), " stack=", record->stack(), " message=", record->message(),
       " changes=", record->changes_size());
  // Do not print the changes of a failed call, because they equal those of a refused call.
  if (!call.status.ok() && !audit::IsRefusal(call.status)) return;
  for (const auto& change : record->changes()) {
    Fact(subject, " ", change.field(), ": [", change.old_value(), "] -> [", change.new_value(),
         "]");
  }
}

const char* MomentName(audit::RecordAt moment) {
  if (moment == audit::RecordAt::kFirstAnswer) return "at the first answer";
  return moment == audit::RecordAt::kEnd ? "at the end" : "at the first answer and at the end";
}

}  // namespace

void DescribeAudit(const std::string& protocol, const Paths& sets) {
  std::set<std::string> fields;
  std::ifstream in(protocol);
  for (std::string line; std::getline(in, line);) fields.insert(line.substr(0, line.find(':')));
  fakes::World world;
  StoreObjects(world);
  for (const auto* method : MethodsOfNodes(sets)) {
    audit::FinishedCall call;
    call.method = MethodPath(*method);
    call.rule = audit::FindRule(call.method);
    if (call.rule == nullptr) {
      Fact(call.method, ": recorded only if it is refused");
      continue;
    }
    Fact(call.method, ": recorded ", MomentName(audit::WhenToRecord(call.rule)));
    call.caller.kind = access::Caller::Kind::kGrant;
    call.caller.name = "ci";
    call.caller.address = "address";
    if (audit::NeedsView(*call.rule)) call.view = world.view();
    Samples samples(fields, method->name());
    call.request = samples.Of(method->input_type());
    call.response = samples.Of(method->output_type());
    DescribeRecord(call.method + " succeeds", call);
    call.status = {Code::kInvalidArgument, "why"};
    DescribeRecord(call.method + " fails", call);
    call.status = {Code::kPermissionDenied, "why"};
    DescribeRecord(call.method + " is refused", call);
  }
}

}  // namespace swarm::frozen
