#include "csi_plugins.h"

#include <google/protobuf/util/message_differencer.h>

#include <utility>

#include "csi/messages.h"

namespace swarm::agent {

Result<CsiPlugins::ByName> CsiPlugins::Dial(InstanceContext& context) {
  const Settings& settings = context.settings();
  ByName out;
  for (const auto& [name, socket] : settings.GetStringMap("csi_plugins")) {
    auto client = csi::Plugin::At(context.network(), socket, settings.GetDuration("csi_timeout"));
    if (!client.ok()) return client.status().WithContext("csi_plugins: " + name);
    out[name].client = *std::move(client);
  }
  for (const auto& [name, paths] : settings.GetStringMap("csi_folders")) {
    const auto plugin = out.find(name);
    const std::size_t colon = paths.rfind(":/");
    Status wrong;
    if (plugin == out.end()) {
      wrong = {Code::kInvalidArgument, "there is no such plugin; name it under csi_plugins too"};
    } else if (!paths.starts_with('/') || colon == std::string::npos) {
      wrong = {Code::kInvalidArgument,
               "\"" + paths + "\" is not of the form /PATH_ON_THE_NODE:/PATH_IN_THE_PLUGIN"};
    }
    if (!wrong.ok()) return wrong.WithContext("csi_folders: " + name);
    plugin->second.node_folder = paths.substr(0, colon);
    plugin->second.plugin_folder = paths.substr(colon + 1);
  }
  return out;
}

void CsiPlugins::Refresh() {
  for (const auto& [name, plugin] : plugins_) {
    plugin.client->Call(
        csi::wire::NodeGetInfoRequest(),
        Bind(weak_loop_, weak_from_this(),
             [this, name = name](const auto& response) { OnInfo(name, response); }));
  }
}

void CsiPlugins::OnInfo(const std::string& name,
                        const Result<csi::wire::NodeGetInfoResponse>& response) {
  // Only plugins that attach volumes to nodes have to implement this call.
  if (!response.ok() && response.status().code() != Code::kUnimplemented) {
    if (unreachable_.contains(name)) return;
    unreachable_[name] = log_.Raise("A CSI plugin does not answer",
                                    {{"plugin", name}, {"error", response.status().ToString()}});
    return;
  }
  unreachable_.erase(name);
  pb::NodeCSIInfo info =
      csi::NodeInfoOf(name, response.ok() ? *response : csi::wire::NodeGetInfoResponse());
  pb::NodeCSIInfo& known = known_[name];
  if (google::protobuf::util::MessageDifferencer::Equals(known, info)) return;
  known = std::move(info);
  changed_();
}

void CsiPlugins::Describe(pb::NodeDescription* out) const {
  for (const auto& [name, info] : known_) {
    *out->add_csi_info() = info;
    auto* plugin = out->mutable_engine()->add_plugins();
    plugin->set_type("csinode");
    plugin->set_name(name);
  }
}

const CsiPlugin* CsiPlugins::Find(std::string_view name) const {
  const auto found = plugins_.find(name);
  return found == plugins_.end() ? nullptr : &found->second;
}

}  // namespace swarm::agent
