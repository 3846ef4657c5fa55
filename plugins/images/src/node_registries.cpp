#include "node_registries.h"

#include <utility>

#include "options.h"
#include "registry/transport.h"
#include "swarm/files.h"

namespace swarm::image_sharing {

Result<std::unique_ptr<NodeRegistries>> NodeRegistries::Create(InstanceContext& context) {
  const Settings& settings = context.settings();
  FileSystem& files = context.runtime().files();
  auto out = std::make_unique<NodeRegistries>();
  SWARM_ASSIGN_OR_RETURN(out->options_, ReadRegistryOptions(settings));
  SWARM_ASSIGN_OR_RETURN(out->authorities_,
                         registry::ReadAuthorities(files, settings.GetStringList("authorities")));
  for (const auto& [host, path] : out->options_.client_certificates) {
    const auto pem = registry::ReadAuthorities(files, std::vector{path});
    if (!pem.ok()) return pem.status().WithContext("client_certificates");
    if (pem->find("PRIVATE KEY-----") == std::string::npos ||
        pem->find("ENCRYPTED") != std::string::npos) {
      return Status(Code::kInvalidArgument,
                    "client_certificates: " + path +
                        " holds no key without a passphrase; append the certificate's key to it");
    }
  }
  if (const std::string& path = settings.GetString("docker_config"); !path.empty()) {
    NodeLogins& logins = out->logins_.emplace(context.runtime(), context.logger(), path);
    out->options_.find_login = [&logins](const std::string& host, NodeLogins::Done done) {
      logins.Find(host, std::move(done));
    };
  }
  return out;
}

void NodeRegistries::Stop(Function<void()> done) noexcept {
  if (logins_) logins_->Stop();
  done();
}

}  // namespace swarm::image_sharing
