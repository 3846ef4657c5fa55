// The keys `image`, `build` and `pull_policy` of a service.
#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "convert/conversion.h"
#include "output/words.h"
#include "rollout/equivalence.h"
#include "swarm/times.h"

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

// Reads a time such as "1w2d12h". Returns nothing for any other text.
std::optional<Duration> ParseRefreshInterval(std::string_view text) {
  constexpr std::string_view kUnits = "smhdw";
  constexpr std::int64_t kSeconds[] = {1, 60, 3600, 86'400, 604'800};
  constexpr std::int64_t kCentury = 100LL * 365 * 86'400;
  std::int64_t seconds = 0;
  do {
    std::uint32_t count = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
    text.remove_prefix(end - text.data());
    if (error != std::errc() || text.empty() || !kUnits.contains(text[0])) return std::nullopt;
    seconds = std::min(kCentury, seconds + count * kSeconds[kUnits.find(text[0])]);
    text.remove_prefix(1);
  } while (!text.empty());
  return std::chrono::seconds(seconds);
}

Result<PullPolicy> ToPullPolicy(const ServiceDraft& service) {
  const Fields policy = service.fields["pull_policy"];
  const Fields after = service.fields["pull_refresh_after"];
  const std::string& text = policy.text();
  if (text.empty()) return PullPolicy();
  if (text == "always") return PullPolicy{PullPolicy::kAlways};
  if (text == "never") return PullPolicy{PullPolicy::kNever};
  // Without a build, Compose runs the image that it has, and pulls nothing.
  if (text == "build")
    return PullPolicy{service.fields["build"] ? PullPolicy::kBuild : PullPolicy::kNever};
  if (text == "missing" || text == "if_not_present" || (text == "refresh" && !after))
    return PullPolicy{PullPolicy::kMissing};
  std::optional<Duration> interval;
  if (text == "refresh") interval = ToDuration(after.duration());
  if (text == "daily") interval = std::chrono::days(1);
  if (text == "weekly") interval = std::chrono::weeks(1);
  if (text.starts_with("every_")) interval = ParseRefreshInterval(text.substr(text.find('_') + 1));
  if (interval) return PullPolicy{PullPolicy::kRefresh, *interval};
  return policy.Error(service.Path("pull_policy") + " is " + text +
                      ", but must be always, missing, never, build, refresh, daily, weekly, or a "
                      "time such as every_12h");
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
  out.cache_to = TextsOf(build["cache_to"]);
  out.no_cache_filter = TextsOf(build["no_cache_filter"]);
  out.entitlements = TextsOf(build["entitlements"]);
  if (build["privileged"].flag()) out.entitlements.emplace_back("security.insecure");
  out.provenance = build["provenance"].text();
  out.sbom = build["sbom"].text();
  out.shm_size = build["shm_size"].size();
  for (const config::Entry& entry : build["ulimits"].entries()) {
    const Fields limit(entry.value);
    out.ulimits.push_back(
        entry.key + "=" +
        (limit.is_text() ? limit.text() : limit["soft"].text() + ":" + limit["hard"].text()));
  }
  out.extra_hosts = TextsOf(build["extra_hosts"]);
  out.tags = TextsOf(build["tags"]);
  for (const config::Node& use : build["secrets"].items()) {
    SWARM_ASSIGN_OR_RETURN(out.secrets.emplace_back(), ToBuildSecret(all, Fields(use)));
  }
  out.image = service["image"].text();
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
  }
  SWARM_ASSIGN_OR_RETURN(service.out.pull, ToPullPolicy(service));
  (*service.labels())[kImageLabel] = image;
  service.container().set_image(rollout::FamiliarImage(image));
  return Status::Ok();
}

}  // namespace swarm::ctl::convert
