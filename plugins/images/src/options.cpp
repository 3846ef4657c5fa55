#include "options.h"

#include <filesystem>
#include <system_error>

#include "base/strings.h"
#include "protocol.h"

namespace swarm::image_sharing {
namespace {

Status CheckHost(const char* key, const std::string& host) {
  if (!host.empty() && host.find_first_of("/ ") == std::string::npos) return Status::Ok();
  return {Code::kInvalidArgument,
          std::string(key) + ": \"" + host + "\" must be a host or host:port, without a scheme"};
}

}  // namespace

Result<registry::ClientOptions> ReadRegistryOptions(const Settings& settings) {
  registry::ClientOptions out;
  for (const auto& [host, list] : settings.GetStringMap("mirrors")) {
    SWARM_RETURN_IF_ERROR(CheckHost("mirrors", host));
    for (const std::string& mirror : base::SplitNonEmpty(list, ", \t\n")) {
      if (mirror.find_first_of("?#") != std::string::npos ||
          base::Join(base::SplitNonEmpty(mirror, "/"), "/") != mirror) {
        return Status(
            Code::kInvalidArgument,
            "mirrors: the mirrors of " + host +
                " must be written as host[:port][/path], without a scheme or a trailing slash");
      }
      out.mirrors[host].push_back(mirror);
    }
  }
  out.plain_http = settings.GetStringList("plain_http");
  for (const std::string& host : out.plain_http) {
    SWARM_RETURN_IF_ERROR(CheckHost("plain_http", host));
  }
  out.client_certificates = settings.GetStringMap("client_certificates");
  for (const auto& [host, path] : out.client_certificates) {
    SWARM_RETURN_IF_ERROR(CheckHost("client_certificates", host));
  }
  return out;
}

Result<images::StoreOptions> ReadOptions(const Settings& settings, const std::string& state_dir) {
  images::StoreOptions out;
  std::error_code error;
  out.folder = std::filesystem::absolute(state_dir + "/images", error).lexically_normal();
  if (error) return Status(Code::kInvalidArgument, state_dir + ": " + error.message());
  const std::string& pull = settings.GetString("pull");
  if (pull == "missing") out.pull = images::PullPolicy::kMissing;
  if (pull == "never") out.pull = images::PullPolicy::kNever;
  // The other settings for registries reach the image store through NodeRegistries.
  SWARM_ASSIGN_OR_RETURN(const auto registries, ReadRegistryOptions(settings));
  out.mirrors = registries.mirrors;
  out.platform = settings.GetString("platform");
  out.parallel_downloads = static_cast<std::size_t>(settings.GetInteger("parallel_downloads"));
  out.timeout = settings.GetDuration("timeout");
  out.reuse_answer_for = kAnswerLifetime;
  out.collect_above_percent = static_cast<unsigned>(settings.GetInteger("collect_above"));
  out.collect_down_to_percent = static_cast<unsigned>(settings.GetInteger("collect_down_to"));
  if (out.collect_down_to_percent > out.collect_above_percent) {
    return Status(Code::kInvalidArgument, "collect_down_to must not be more than collect_above");
  }
  return out;
}

}  // namespace swarm::image_sharing
