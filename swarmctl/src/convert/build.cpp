// The keys `image`, `build` and `pull_policy` of a service.
#include <utility>

#include "convert/conversion.h"
#include "output/words.h"
#include "rollout/equivalence.h"

namespace swarm::ctl::convert {
namespace {

std::vector<std::string> TextsOf(const Fields& list) {
  std::vector<std::string> out;
  out.reserve(list.items().size());
  for (const config::Node& item : list.items()) out.push_back(item.scalar);
  return out;
}

Result<BuildSecret> ToBuildSecret(const Conversion& all, const Fields& use) {
  const std::string& key = use["source"].text();
  const auto found = all.secrets.find(key);
  if (found == all.secrets.end())
    return use.Error("secret " + key + " is not defined under secrets");
  const Fields& definition = found->second;
  BuildSecret out{use["target"] ? use["target"].text() : key, definition["file"].text(),
                  definition["content"].text()};
  if (definition["environment"]) {
    SWARM_ASSIGN_OR_RETURN(out.value, VariableOf(all, definition));
  } else if (out.file.empty() && out.value.empty()) {
    return use.Error("a build cannot read the secret " + key +
                     " from the cluster; define it with file or environment");
  }
  return out;
}

Result<Build> ToBuild(const Conversion& all, const Fields& service) {
  const Fields build = service["build"];
  Build out;
  out.place = build.place();
  out.context = build["context"] ? build["context"].text() : all.project.folder;
  out.dockerfile = build["dockerfile"].text();
  out.dockerfile_inline = build["dockerfile_inline"].text();
  out.target = build["target"].text();
  out.network = build["network"].text();
  out.no_cache = build["no_cache"].flag();
  out.pull = build["pull"].flag();
  build["args"].InsertInto(&out.args);
  build["labels"].InsertInto(&out.labels);
  build["additional_contexts"].InsertInto(&out.additional_contexts);
  out.platforms = TextsOf(build["platforms"]);
  if (out.platforms.empty() && !service["platform"].text().empty()) {
    out.platforms = {service["platform"].text()};
  }
  out.ssh = TextsOf(build["ssh"]);
  out.cache_from = TextsOf(build["cache_from"]);
  out.extra_hosts = TextsOf(build["extra_hosts"]);
  out.tags = TextsOf(build["tags"]);
  for (const config::Node& use : build["secrets"].items()) {
    SWARM_ASSIGN_OR_RETURN(out.secrets.emplace_back(), ToBuildSecret(all, Fields(use)));
  }
  out.image = service["image"].text();
  out.pull_policy = service["pull_policy"].text();
  return out;
}

}  // namespace

Status ConvertBuild(Conversion& all, ServiceDraft& service) {
  std::string image = service.fields["image"].text();
  if (service.fields["build"]) {
    SWARM_ASSIGN_OR_RETURN(service.out.build, ToBuild(all, service.fields));
    if (image.empty()) image = ToLower(all.stack.name + "-" + service.key);
  } else if (image.empty()) {
    return service.fields.Error("services." + service.key + " has no image; add image or build");
  } else if (const Fields policy = service.fields["pull_policy"];
             policy && policy.text() != "always") {
    all.Warn(policy,
             service.Path("pull_policy") +
                 " has no effect without build; the executor of each node decides when to pull");
  }
  service.out.always_pulls = service.fields["pull_policy"].text() == "always";
  (*service.labels())[kImageLabel] = image;
  service.container().set_image(rollout::FamiliarImage(image));
  return Status::Ok();
}

}  // namespace swarm::ctl::convert
