#include "payload.h"

#include <archive.h>
#include <archive_entry.h>

#include <cstdlib>
#include <memory>
#include <utility>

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

bool AppendFile(const PayloadFile& file, archive* tar) {
  const std::shared_ptr<archive_entry> entry(archive_entry_new(), archive_entry_free);
  archive_entry_set_pathname(entry.get(), file.target.substr(1).c_str());
  archive_entry_set_mode(entry.get(), AE_IFREG | file.mode);
  archive_entry_set_uid(entry.get(), file.uid);
  archive_entry_set_gid(entry.get(), file.gid);
  archive_entry_set_size(entry.get(), static_cast<la_int64_t>(file.data.size()));
  return archive_write_header(tar, entry.get()) == ARCHIVE_OK &&
         archive_write_data(tar, file.data.data(), file.data.size()) >= 0;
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
  const std::shared_ptr<archive> tar(archive_write_new(), archive_write_free);
  // This format takes long names and large owners, and converts no character set.
  archive_write_set_format_gnutar(tar.get());
  archive_write_set_bytes_per_block(tar.get(), 0);
  const auto append = [](archive*, void* to, const void* bytes, std::size_t size) {
    static_cast<std::string*>(to)->append(static_cast<const char*>(bytes), size);
    return static_cast<la_ssize_t>(size);
  };
  bool written = archive_write_open(tar.get(), &out, nullptr, append, nullptr) == ARCHIVE_OK;
  for (const PayloadFile& file : files) written = written && AppendFile(file, tar.get());
  if (written && archive_write_close(tar.get()) == ARCHIVE_OK) return out;
  const char* why = archive_error_string(tar.get());
  return Status(Code::kInternal, std::string("cannot pack the secrets and configs: ") +
                                     (why != nullptr ? why : "no memory"));
}

}  // namespace swarm::executor_docker
