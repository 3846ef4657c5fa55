#include "rpc/command_service.h"

#include <set>
#include <utility>

#include "rpc/method_table.h"
#include "sdk/v1/commands.calls.h"
#include "swarm/rpc_typed.h"

namespace swarm::rpc {
namespace {

using google::protobuf::FileDescriptor;

void AddWithImports(const FileDescriptor* file, std::set<const FileDescriptor*>* added,
                    sdk::ListCommandsResponse* out) {
  if (file->package() == "google.protobuf" || !added->insert(file).second) return;
  for (int i = 0; i < file->dependency_count(); ++i)
    AddWithImports(file->dependency(i), added, out);
  google::protobuf::FileDescriptorProto source;
  file->CopyTo(&source);
  out->add_files(source.SerializeAsString());
}

}  // namespace

std::unique_ptr<Registration> ServeCommands(Router& router) {
  const auto list = [](const CallContextPtr&, const auto& /*request*/, UnaryReply reply) {
    sdk::ListCommandsResponse response;
    std::set<const FileDescriptor*> added;
    for (const Method& method : MethodTable::Get().methods()) {
      if (method.descriptor->options().HasExtension(sdk::command))
        AddWithImports(method.descriptor->file(), &added, &response);
    }
    reply(Payload::Of(std::move(response)));
  };
  return RegisterMethod(router, sdk::Commands::kListCommands, list).value();
}

}  // namespace swarm::rpc
