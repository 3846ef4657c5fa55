#include "payload.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "tar/writer.h"

namespace swarm::executor_docker {
namespace {

constexpr std::uint32_t kPermissionBits = 07777;

PayloadFile FileOf(const pb::FileTarget& target, std::string_view folder) {
  PayloadFile out;
  out.target = target.name().starts_with('/') ? target.name() : std::string(folder) + target.name();
  // Checked to be numbers or empty when the task came.
  out.uid = static_cast<std::uint32_t>(std::strtoul(target.uid().c_str(), nullptr, 10));
  out.gid = static_cast<std::uint32_t>(std::strtoul(target.gid().c_str(), nullptr, 10));
  out.mode = target.mode() & kPermissionBits;
  return out;
}

Status NoStore(const char* kind, const std::string& id) {
  return {Code::kFailedPrecondition,
          std::string(kind) + " " + id + ": this node was given no secrets and configs"};
}

}  // namespace

Result<std::vector<PayloadFile>> PayloadsOf(const pb::Task& task,
                                            const Dependencies* dependencies) {
  std::vector<PayloadFile> out;
  const pb::ContainerSpec& spec = task.spec().container();
  for (const pb::SecretReference& reference : spec.secrets()) {
    if (!reference.has_file()) continue;
    if (!dependencies) return NoStore("secret", reference.secret_id());
    SWARM_ASSIGN_OR_RETURN(const auto secret, dependencies->Secret(reference.secret_id()));
    PayloadFile file = FileOf(reference.file(), "/run/secrets/");
    file.secret = true;
    file.data = secret->spec().data();
    out.push_back(std::move(file));
  }
  for (const pb::ConfigReference& reference : spec.configs()) {
    if (!reference.has_file()) continue;
    if (!dependencies) return NoStore("config", reference.config_id());
    SWARM_ASSIGN_OR_RETURN(const auto config, dependencies->Config(reference.config_id()));
    PayloadFile file = FileOf(reference.file(), "/");
    // A template may have put a secret into it.
    file.secret = config->spec().has_templating() && spec.secrets_size() > 0;
    file.data = config->spec().data();
    out.push_back(std::move(file));
  }
  return out;
}

Result<std::string> TarOf(const std::vector<PayloadFile>& files) {
  std::string out;
  tar::Writer writer([&out](std::string_view bytes) {
    out += bytes;
    return true;
  });
  const auto append = [&writer](const PayloadFile& file) {
    return writer.Begin({.path = file.target.substr(1),
                         .mode = S_IFREG | file.mode,
                         .size = std::ssize(file.data),
                         .user = file.uid,
                         .group = file.gid}) &&
           writer.Write(file.data);
  };
  if (std::ranges::all_of(files, append) && writer.Close()) return out;
  return Status(Code::kInternal, "cannot pack the secrets and configs: " + writer.Why());
}

}  // namespace swarm::executor_docker
