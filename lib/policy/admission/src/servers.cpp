#include "admission/servers.h"

#include <algorithm>
#include <utility>

namespace swarm::admission {

std::string ResourceNameOf(const std::string& server_name) {
  return kServerKind + ("-" + server_name);
}

Server ServerOf(const pb::Resource& resource) {
  Server out{resource.id() + "@" + std::to_string(resource.meta().version().index()), {}};
  if (!resource.payload().UnpackTo(&out.settings)) out.settings.Clear();
  const std::string& name = resource.annotations().name();
  const std::string prefix = ResourceNameOf("");
  out.settings.set_name(name.starts_with(prefix) ? name.substr(prefix.size()) : name);
  return out;
}

std::vector<Server> StoredServers(const Reader& store) {
  std::vector<Server> out;
  // The table has this index, so the search does not fail.
  (void)store.ForEach<pb::Resource>(By::OfKind(kServerKind), [&out](const pb::Resource& resource) {
    out.push_back(ServerOf(resource));
  });
  std::ranges::sort(out, {}, [](const Server& server) { return server.settings.name(); });
  return out;
}

swarmd::v1::AdmissionServer WithoutUrlSecrets(swarmd::v1::AdmissionServer settings) {
  std::string& url = *settings.mutable_url();
  url.resize(std::min(url.size(), url.find_first_of("?#")));
  const std::size_t scheme = url.find("://");
  const std::size_t host = scheme == std::string::npos ? 0 : scheme + 3;
  const std::size_t login_end = url.rfind('@', url.find('/', host));
  if (login_end != std::string::npos && login_end >= host) url.erase(host, login_end + 1 - host);
  return settings;
}

Status NoSuchServer(const std::string& name) {
  return {Code::kNotFound,
          "there is no admission server " + name + "\nhint: `swarmctl admission ls` lists them"};
}

Status OnFailure(const Server& server, const std::string& service, const std::string& why,
                 std::vector<std::string>* warnings) {
  const std::string& name = server.settings.name();
  std::string text =
      "the admission server " + name + " has not checked service " + service + ": " + why;
  if (server.settings.on_failure() == swarmd::v1::AdmissionServer::ALLOW) {
    warnings->push_back(std::move(text));
    return Status::Ok();
  }
  // Avoid Unavailable, which clients would read as "no manager".
  return {Code::kFailedPrecondition,
          text +
              "\nhint: no service can be created or changed until an administrator fixes that, " +
              "or runs `swarmctl admission rm " + name + "`"};
}

}  // namespace swarm::admission
