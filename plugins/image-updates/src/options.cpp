#include "options.h"

#include "base/strings.h"

namespace swarm::image_updates {

Result<Options> OptionsFrom(const Settings& settings) {
  Options out;
  out.interval = settings.GetDuration("interval");
  out.pause = Duration(std::chrono::minutes(1)) / settings.GetInteger("questions_per_minute");
  for (const auto& [host, text] : settings.GetStringMap("logins")) {
    auto login = registry::ParseNameAndPassword(text);
    if (!login.ok()) return login.status().WithContext("logins: " + host);
    out.logins.emplace(host, *std::move(login));
  }
  for (const auto& [host, text] : settings.GetStringMap("mirrors")) {
    for (const std::string& mirror : base::SplitNonEmpty(text, ", ")) {
      // Validate the mirror's host by parsing it as part of an image's name.
      if (!registry::ParseReference(mirror + "/image").ok()) {
        return Status(Code::kInvalidArgument, "mirrors: " + host + ": \"" + std::string(mirror) +
                                                  "\" is not of the form host or host:port");
      }
      out.client.mirrors[host].push_back(mirror);
    }
  }
  out.client.plain_http = settings.GetStringList("plain_http");
  out.tls_ca = settings.GetString("tls_ca");
  return out;
}

}  // namespace swarm::image_updates
