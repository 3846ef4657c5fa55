#include "stacks/shipping.h"

#include <algorithm>
#include <string>
#include <vector>

#include "compose/paths.h"
#include "model/mount.h"
#include "model/options.h"
#include "model/paths.h"
#include "model/stack.h"
#include "stacks/mount_locations.h"

namespace swarm::ctl {
namespace {

// Returns the paths below `folder` at which the container mounts something else.
std::vector<std::string> TargetsBelow(const std::string& folder,
                                      const pb::ContainerSpec& container) {
  std::vector<std::string> out;
  const auto add = [&](const char* base, const std::string& name) {
    const std::string target = compose::JoinPath(base, name);
    if (target != folder && model::IsWithin(target, folder)) out.push_back(target);
  };
  for (const model::Mount& mount : model::MountsOf(container)) add("/", mount.target());
  for (const auto& use : container.secrets()) add("/run/secrets", use.file().name());
  for (const auto& use : container.configs()) add("/", use.file().name());
  return out;
}

// Adds the file to `stack->secrets`, and returns its key in that map.
std::string DeclareShippedFile(const Shipment::File& file, const convert::Bind& bind,
                               convert::Stack* stack) {
  std::string path = bind.path + file.path;
  convert::StackFile& secret = stack->secrets[path];
  secret.place = bind.place;
  model::SetStack(stack->name, &secret.labels);
  option::kProjectFile.Set(&secret.labels, path);
  // A secret cannot be empty, so an empty file becomes a template with an empty result.
  const bool empty = file.data.empty();
  secret.name = NameForPath(stack->name, empty ? path + "/" : path);
  secret.data = empty ? R"({{""}})" : file.data;
  secret.templating = empty ? "golang" : "";
  return path;
}

}  // namespace

void AddShipment(const Shipment& shipment, const convert::Bind& bind, pb::ContainerSpec* container,
                 convert::Stack* stack) {
  const std::string target = model::MountsOf(*container)[bind.mount].target();
  const std::vector<std::string> others = TargetsBelow(target, *container);
  const auto hidden = [&](const std::string& path) {
    return std::ranges::any_of(
        others, [&](const std::string& other) { return model::IsWithin(target + path, other); });
  };
  // Like a bind mount, a tmpfs hides the files that the image has in that folder.
  for (const std::string& folder : shipment.folders) {
    if (hidden(folder)) continue;
    pb::Mount* mount = container->add_mounts();
    mount->set_type(pb::Mount::TMPFS);
    mount->set_target(target + folder);
    mount->set_readonly(true);
    mount->mutable_tmpfs_options()->set_mode(0755);
  }
  for (const Shipment::File& file : shipment.files) {
    if (hidden(file.path)) continue;
    pb::SecretReference* use = container->add_secrets();
    use->set_secret_name(DeclareShippedFile(file, bind, stack));
    use->mutable_file()->set_name(target + file.path);
    // Owners differ between checkouts, which must not replace tasks unless the owner matters.
    const bool is_public = (file.mode & 7) == file.mode >> 6;
    use->mutable_file()->set_uid(std::to_string(is_public ? 0 : file.user));
    use->mutable_file()->set_gid(std::to_string(is_public ? 0 : file.group));
    use->mutable_file()->set_mode(file.mode);
  }
}

}  // namespace swarm::ctl
