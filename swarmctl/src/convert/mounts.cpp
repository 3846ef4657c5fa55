// The files that a service's containers see: volumes, tmpfs, secrets and configs.
#include <algorithm>
#include <filesystem>
#include <utility>

#include "convert/conversion.h"
#include "model/paths.h"
#include "output/words.h"
#include "services/service_flags.h"

namespace swarm::ctl::convert {
namespace {

Status ConvertBindOptions(const Fields& bind, pb::Mount* out) {
  // The short form of a bind mount yields an empty `bind`. Like Docker's client, write no bind
  // options for it.
  if (!bind["propagation"] && !bind["create_host_path"].flag() && !bind["recursive"]) {
    return Status::Ok();
  }
  pb::Mount::BindOptions& options = *out->mutable_bind_options();
  const Fields word = bind["propagation"];
  auto propagation = pb::Mount::BindOptions::RPRIVATE;
  if (!word.text().empty() &&
      !pb::Mount::BindOptions::Propagation_Parse(ToUpper(word.text()), &propagation)) {
    return word.Error(
        "propagation must be private, shared, slave, rprivate, rshared or rslave, not " +
        word.text());
  }
  options.set_propagation(propagation);
  options.set_createmountpoint(bind["create_host_path"].flag());
  options.set_nonrecursive(bind["recursive"].text() == "disabled");
  options.set_readonlynonrecursive(bind["recursive"].text() == "writable");
  options.set_readonlyforcerecursive(bind["recursive"].text() == "readonly");
  return Status::Ok();
}

Status ConvertVolume(const Stack& stack, const Fields& given, pb::Mount* out) {
  const bool in_cluster = out->type() == pb::Mount::CLUSTER;
  if (!out->source().empty() && !(in_cluster && out->source().starts_with("group:"))) {
    const auto volume = stack.volumes.find(out->source());
    if (volume == stack.volumes.end()) {
      return given.Error("volume " + out->source() + " is not defined under volumes");
    }
    out->set_source(volume->second.name);
    if (!in_cluster) *out->mutable_volume_options() = volume->second.options;
  }
  const Fields options = given["volume"];
  if (in_cluster || options.entries().empty()) return Status::Ok();
  out->mutable_volume_options()->set_nocopy(options["nocopy"].flag());
  out->mutable_volume_options()->set_subpath(options["subpath"].text());
  options["labels"].InsertInto(out->mutable_volume_options()->mutable_labels());
  return Status::Ok();
}

Status ConvertMount(const Stack& stack, const Fields& given, pb::Mount* out) {
  auto type = pb::Mount::VOLUME;
  if (given["type"] && !pb::Mount::Type_Parse(ToUpper(given["type"].text()), &type)) {
    return given.Error("a service cannot have a mount of the type " + given["type"].text() +
                       "; use volume, bind, tmpfs, npipe or cluster");
  }
  out->set_type(type);
  out->set_source(given["source"].text());
  out->set_target(given["target"].text());
  out->set_readonly(given["read_only"].flag());
  // Also accept Windows paths, which have drive letters or name pipes.
  if (!out->target().starts_with('/') && out->target().find_first_of(":\\") == std::string::npos) {
    return given.Error("the path in the container must be absolute: " + out->target());
  }
  if (type == pb::Mount::VOLUME || type == pb::Mount::CLUSTER)
    return ConvertVolume(stack, given, out);
  if (const Fields tmpfs = given["tmpfs"]; tmpfs && type == pb::Mount::TMPFS) {
    out->mutable_tmpfs_options()->set_size_bytes(tmpfs["size"].size());
    out->mutable_tmpfs_options()->set_mode(static_cast<std::uint32_t>(tmpfs["mode"].integer()));
  }
  return ConvertBindOptions(given["bind"], out);
}

Bind ToBind(const compose::Project& project, const Fields& given, int index) {
  Bind out{given.place(), index, "", false};
  const std::string& source = given["source"].text();
  const auto found = project.binds.find({out.place, source});
  if (found == project.binds.end()) return out;
  const compose::WrittenBind& written = found->second;
  if (written.source.starts_with('~')) {
    out.path = "~" + model::CleanPath(written.source.substr(1));
  } else if (!written.source.starts_with('/')) {
    out.path = std::filesystem::path(source).lexically_relative(project.folder).string();
    if (out.path != "." && !model::IsWithin(out.path, "..")) out.path.insert(0, "./");
  }
  const Fields creates = given["bind"]["create_host_path"];
  out.creates = creates ? creates.flag() : written.short_form || !out.path.empty();
  return out;
}

// Returns null if the service already has its own mount at `target`.
pb::Mount* AddImpliedMount(pb::Mount::Type type, const std::string& target,
                           pb::ContainerSpec* out) {
  if (std::ranges::count(out->mounts(), target, &pb::Mount::target) > 0) return nullptr;
  pb::Mount* mount = out->add_mounts();
  mount->set_type(type);
  mount->set_target(target);
  return mount;
}

void AddImpliedMounts(const Fields& service, pb::ContainerSpec* out) {
  // As in Compose, these containers have the node's /dev/shm, or none.
  const bool own_memory = service["ipc"].text() != "host" && service["ipc"].text() != "none";
  if (const std::int64_t bytes = service["shm_size"].size(); bytes > 0 && own_memory) {
    pb::Mount* mount = AddImpliedMount(pb::Mount::TMPFS, "/dev/shm", out);
    if (mount != nullptr) mount->mutable_tmpfs_options()->set_size_bytes(bytes);
  }
  if (service["use_api_socket"].flag()) {
    pb::Mount* mount = AddImpliedMount(pb::Mount::BIND, "/var/run/docker.sock", out);
    if (mount != nullptr) mount->set_source(mount->target());
  }
}

struct FileUse {
  std::string key;
  std::string object;  // its name in the cluster
  pb::FileTarget file;
};

// `kind` is "secret" or "config". The result is sorted by the objects' names, as Docker's client
// sorts it.
Result<std::vector<FileUse>> ToFileUses(const Fields& service, const std::string& kind,
                                        std::map<std::string, StackFile>* declared) {
  std::vector<FileUse> out;
  for (const config::Node& item : service[kind + "s"].items()) {
    const Fields given(item);
    const std::string& key = given["source"].text();
    const auto found = declared->find(key);
    if (found == declared->end()) {
      return given.Error(Join({kind, key, "is not defined under", kind + "s"}, " "));
    }
    found->second.skipped = false;
    const auto text_or = [&given](const char* name, const std::string& otherwise) {
      return given[name].text().empty() ? otherwise : given[name].text();
    };
    pb::FileTarget file;
    file.set_name(text_or("target", key));
    file.set_uid(text_or("uid", "0"));
    file.set_gid(text_or("gid", "0"));
    file.set_mode(static_cast<std::uint32_t>(given["mode"].integer(0444)));
    out.push_back({key, found->second.name, std::move(file)});
  }
  std::ranges::stable_sort(out, {}, &FileUse::object);
  return out;
}

}  // namespace

Status ConvertMounts(Conversion& all, ServiceDraft& service) {
  pb::ContainerSpec& out = service.container();
  for (const config::Node& item : service.fields["volumes"].items()) {
    SWARM_RETURN_IF_ERROR(ConvertMount(all.stack, Fields(item), out.add_mounts()));
    if (const int last = out.mounts_size() - 1; out.mounts(last).type() == pb::Mount::BIND) {
      service.out.binds.push_back(ToBind(all.project, Fields(item), last));
    }
  }
  for (const config::Node& item : service.fields["tmpfs"].items()) {
    auto mount = ParseTmpfs(item.scalar);
    if (!mount.ok()) return Fields(item).Error(mount.status().message());
    *out.add_mounts() = *std::move(mount);
  }
  AddImpliedMounts(service.fields, &out);
  SWARM_ASSIGN_OR_RETURN(const auto secrets,
                         ToFileUses(service.fields, "secret", &all.stack.secrets));
  for (const FileUse& use : secrets) {
    pb::SecretReference* reference = out.add_secrets();
    reference->set_secret_name(use.key);
    *reference->mutable_file() = use.file;
  }
  SWARM_ASSIGN_OR_RETURN(const auto configs,
                         ToFileUses(service.fields, "config", &all.stack.configs));
  for (const FileUse& use : configs) {
    pb::ConfigReference* reference = out.add_configs();
    reference->set_config_name(use.key);
    *reference->mutable_file() = use.file;
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::convert
