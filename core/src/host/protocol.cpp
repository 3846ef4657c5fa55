#include "host/protocol.h"

#include <google/protobuf/descriptor_database.h>

#include <algorithm>
#include <string>
#include <vector>

#include "rpc/method_table.h"
#include "sdk/v1/options.pb.h"

namespace swarm::host {
namespace {

namespace proto = google::protobuf;

Status BadProtocol(const std::string& why) { return {Code::kFailedPrecondition, why}; }

Status CheckNamesAreFree(const proto::FileDescriptorProto& file) {
  const proto::DescriptorPool& known = *proto::DescriptorPool::generated_pool();
  if (file.package().empty()) return BadProtocol("it has no package; give it one of its own");
  std::vector<std::string> names;
  const auto add = [&](const auto& definitions) {
    for (const auto& one : definitions) names.push_back(file.package() + "." + one.name());
  };
  add(file.service());
  add(file.message_type());
  add(file.enum_type());
  add(file.extension());
  for (const std::string& name : names) {
    if (const auto* other = known.FindFileContainingSymbol(name))
      return BadProtocol(
          name + " is defined already, in the " + other->name() +
          " of swarmd or another plugin; give the file a package and a path of its own");
  }
  if (known.FindFileByName(file.name()) == nullptr) return Status::Ok();
  return BadProtocol("swarmd or another plugin has a file with this path; rename the file");
}

// The option `stack` marks the field that names a request's stack, for the check of the caller's
// rights. That check reads only a single string, so refuse the option on any other field.
Status CheckStackFields(const proto::Descriptor& message) {
  for (int i = 0; i < message.field_count(); ++i) {
    const proto::FieldDescriptor& field = *message.field(i);
    if (field.options().GetExtension(sdk::field).stack() &&
        (field.is_repeated() || field.type() != proto::FieldDescriptor::TYPE_STRING))
      return BadProtocol(field.full_name() + " is marked as a stack, so it must be one string");
  }
  for (int i = 0; i < message.nested_type_count(); ++i)
    SWARM_RETURN_IF_ERROR(CheckStackFields(*message.nested_type(i)));
  return Status::Ok();
}

bool NamesStack(const proto::Descriptor& request) {
  for (int i = 0; i < request.field_count(); ++i) {
    if (request.field(i)->options().GetExtension(sdk::field).stack()) return true;
  }
  return false;
}

// Returns what is wrong with the method, or null.
const char* FaultOf(const proto::MethodDescriptor& method) {
  const sdk::Rules& rules = method.options().GetExtension(sdk::rules);
  const bool writes = rules.effect() == sdk::Rules::WRITES;
  if (rules.role() == sdk::Rules::NO_ROLE || rules.effect() == sdk::Rules::NO_EFFECT)
    return "does not say who may call it and whether it writes; add a line such as: option "
           "(swarm.sdk.rules) = { role: ADMIN, effect: READS };";
  if (writes && rules.audit().empty())
    return R"(writes, so its rules need audit: "KIND" for the audit log, or audit: "none")";
  if (writes && rules.role() == sdk::Rules::VIEWER)
    return "writes, so a VIEWER cannot call it; use DEPLOYER or ADMIN";
  if (rules.role() == sdk::Rules::DEPLOYER && !NamesStack(*method.input_type()))
    return "is for a DEPLOYER, so its request needs a string with [(swarm.sdk.field).stack = true]";
  if (rules.own_checks() || !rules.audit_as().empty())
    return "has own_checks or audit_as, which are only for swarmd's own methods; remove them";
  const auto access = rpc::AccessOf(method);
  if (access.anonymous() ||
      (rules.role() != sdk::Rules::NODE &&
       std::ranges::count(access.roles(), "swarm-manager") != access.roles_size()))
    return "has an option access that allows more callers than its role; remove that option";
  if (method.client_streaming() && rules.role() < sdk::Rules::ADMIN)
    return "takes a stream of requests, so its role must be ADMIN or NODE";
  if (method.options().HasExtension(sdk::command) &&
      !method.service()->options().HasExtension(sdk::commands))
    return "has a command, so its service needs the option (swarm.sdk.commands)";
  return nullptr;
}

Status CheckRules(const proto::FileDescriptor* file) {
  if (file == nullptr)
    return BadProtocol(
        "it imports what this swarmd lacks; list all its .proto files under PROTOCOL in "
        "CMakeLists.txt, and build it against this version's SDK");
  for (int i = 0; i < file->message_type_count(); ++i)
    SWARM_RETURN_IF_ERROR(CheckStackFields(*file->message_type(i)));
  for (int s = 0; s < file->service_count(); ++s) {
    for (int m = 0; m < file->service(s)->method_count(); ++m) {
      const proto::MethodDescriptor& method = *file->service(s)->method(m);
      if (const char* fault = FaultOf(method))
        return BadProtocol("the method " + method.full_name() + " " + fault);
    }
  }
  return Status::Ok();
}

}  // namespace

Status CheckProtocol(const proto::FileDescriptorSet& files) {
  proto::SimpleDescriptorDatabase own;
  for (const auto& file : files.file()) own.Add(file);
  proto::DescriptorPoolDatabase known(*proto::DescriptorPool::generated_pool());
  proto::MergedDescriptorDatabase both(&own, &known);
  const proto::DescriptorPool pool(&both);
  for (const auto& file : files.file()) {
    Status status = CheckNamesAreFree(file);
    if (status.ok()) status = CheckRules(pool.FindFileByName(file.name()));
    if (!status.ok()) return status.WithContext(file.name());
  }
  return Status::Ok();
}

Status AddProtocol(const proto::FileDescriptorSet& files) {
  for (const auto& source : files.file()) {
    const auto* file = proto::DescriptorPool::generated_pool()->FindFileByName(source.name());
    if (file == nullptr) return BadProtocol("it lacks the generated code of " + source.name());
    rpc::MethodTable::Extend(*file);
  }
  return Status::Ok();
}

}  // namespace swarm::host
