// Prints the names, numbers and types in .proto files.
#include <google/protobuf/descriptor.pb.h>

#include <fstream>
#include <functional>

#include "describe.h"
#include "swarm/check.h"

namespace swarm::frozen {
namespace {

namespace proto = google::protobuf;

void ForEachFile(const Paths& sets, const std::function<void(const proto::FileDescriptor&)>& use) {
  for (const std::string& path : sets) {
    std::ifstream in(path, std::ios::binary);
    proto::FileDescriptorSet set;
    SWARM_CHECK(set.ParseFromIstream(&in), "the argument is a set of descriptors");
    proto::DescriptorPool pool;
    for (const proto::FileDescriptorProto& source : set.file()) {
      const proto::FileDescriptor* file = pool.BuildFile(source);
      SWARM_CHECK(file != nullptr, "the set has the imported files too");
      if (file->package() != "google.protobuf") use(*file);
    }
  }
}

std::string TypeOf(const proto::FieldDescriptor& field) {
  if (field.is_map()) {
    return "map<" + TypeOf(*field.message_type()->map_key()) + ", " +
           TypeOf(*field.message_type()->map_value()) + ">";
  }
  std::string out = field.is_packed() ? "packed " : "";
  if (field.is_repeated()) out += "repeated ";
  if (field.is_required()) out += "required ";
  if (field.has_optional_keyword()) out += "optional ";
  if (field.message_type() != nullptr) return out + field.message_type()->full_name();
  return out + (field.enum_type() != nullptr ? field.enum_type()->full_name() : field.type_name());
}

void DescribeField(const proto::FieldDescriptor& field) {
  const proto::OneofDescriptor* oneof = field.real_containing_oneof();
  Fact(field.full_name(), ": field ", field.number(), ", ", TypeOf(field),
       oneof != nullptr ? ", one of " + oneof->name() : "",
       field.is_extension() ? ", extends " + field.containing_type()->full_name() : "");
}

// `scope` is a file or a message.
template <class Scope>
void DescribeEnumsAndExtensions(const Scope& scope) {
  for (int i = 0; i < scope.enum_type_count(); ++i) {
    const proto::EnumDescriptor& type = *scope.enum_type(i);
    for (int j = 0; j < type.value_count(); ++j) {
      Fact(type.full_name(), ".", type.value(j)->name(), ": value ", type.value(j)->number());
    }
  }
  for (int i = 0; i < scope.extension_count(); ++i) DescribeField(*scope.extension(i));
}

void DescribeMessage(const proto::Descriptor& message) {
  if (message.options().map_entry()) return;
  Fact(message.full_name(), ": message in ", message.file()->name());
  for (int i = 0; i < message.field_count(); ++i) DescribeField(*message.field(i));
  for (int i = 0; i < message.nested_type_count(); ++i) DescribeMessage(*message.nested_type(i));
  DescribeEnumsAndExtensions(message);
}

std::vector<const proto::MethodDescriptor*> MethodsIn(const proto::FileDescriptor& file) {
  std::vector<const proto::MethodDescriptor*> out;
  for (int i = 0; i < file.service_count(); ++i) {
    for (int j = 0; j < file.service(i)->method_count(); ++j) {
      out.push_back(file.service(i)->method(j));
    }
  }
  return out;
}

}  // namespace

std::string MethodPath(const proto::MethodDescriptor& method) {
  return "/" + method.service()->full_name() + "/" + method.name();
}

void DescribeProtocol(const Paths& sets) {
  ForEachFile(sets, [](const proto::FileDescriptor& file) {
    Fact(file.name(), ": ", proto::FileDescriptor::SyntaxName(file.syntax()));
    for (int i = 0; i < file.message_type_count(); ++i) DescribeMessage(*file.message_type(i));
    DescribeEnumsAndExtensions(file);
    for (const proto::MethodDescriptor* method : MethodsIn(file)) {
      Fact(MethodPath(*method), ": ", method->client_streaming() ? "stream " : "",
           method->input_type()->full_name(), " -> ", method->server_streaming() ? "stream " : "",
           method->output_type()->full_name());
    }
  });
}

std::vector<const proto::MethodDescriptor*> MethodsOfNodes(const Paths& sets) {
  std::vector<const proto::MethodDescriptor*> out;
  ForEachFile(sets, [&out](const proto::FileDescriptor& file) {
    // Skip the files that are not linked into this program. They describe servers that a node only
    // calls.
    if (const auto* linked = proto::DescriptorPool::generated_pool()->FindFileByName(file.name())) {
      const auto methods = MethodsIn(*linked);
      out.insert(out.end(), methods.begin(), methods.end());
    }
  });
  return out;
}

}  // namespace swarm::frozen
