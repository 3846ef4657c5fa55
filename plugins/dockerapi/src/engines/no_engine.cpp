#include "engines/no_engine.h"

#include <string>

namespace swarm::dockerapi {
namespace {

struct EngineCommand {
  std::string_view path_begin;
  std::string_view path_end;
  std::string_view what;
  std::string_view instead;
};

constexpr std::string_view kInsteadOfBuild =
    "`swarmctl stack deploy STACK` builds the images of a Compose file with buildah or podman, and "
    "`docker load` accepts an image that was built elsewhere";

constexpr EngineCommand kEngineCommands[] = {
    {"/containers/create", "", "a container without a service",
     "Use `swarmctl service create --name NAME --image IMAGE`, or `swarmctl stack deploy STACK` "
     "for a Compose file"},
    {"/build", "", "`docker build`", kInsteadOfBuild},
    {"/session", "", "`docker build`", kInsteadOfBuild},
    {"/grpc", "", "`docker build`", kInsteadOfBuild},
    {"/commit", "", "`docker commit`", kInsteadOfBuild},
    {"/images/", "/push", "`docker push`",
     "The cluster needs no registry: all nodes can run the images that a manager gets from `docker "
     "load`, `docker tag` or `swarmctl image load`"},
    {"/images/search", "/search", "`docker search`", "Use the registry's web site"},
    {"/images/", "", "without the plugin `images`, an image command",
     "Add {use: images} to plugins.components"},
    {"/networks/", "", "changing the networks of a container",
     "Use `docker service update` with --network-add or --network-rm"},
    {"/plugins", "", "`docker plugin`", "`swarmd plugins` lists the plugins of this node"}};

}  // namespace

Status NeedsEngine(std::string_view what, std::string_view instead) {
  return {Code::kUnimplemented,
          std::string(what) + " needs a Docker Engine, and this node has no engine. " +
              std::string(instead) +
              ". To use an engine here, configure `engine` in the plugin dockerapi"};
}

Status NoEngineFor(const Request& request) {
  const std::string& path = request.path;
  for (const EngineCommand& command : kEngineCommands) {
    if (!path.starts_with(command.path_begin) || !path.ends_with(command.path_end)) continue;
    const Status why = NeedsEngine(command.what, command.instead);
    // `docker inspect` tries the next kind of object only after NotFound. Other requests must not
    // get that code, because `docker run` would take it for a missing image.
    return {path.ends_with("/json") ? Code::kNotFound : why.code(), why.message()};
  }
  return {Code::kNotFound, NeedsEngine(request.method + " " + path,
                                       "Use the commands of `docker service` on a manager")
                               .message()};
}

Status CheckNotFromCompose(const Json& body) {
  const Json* labels = FindField(body, "Labels");
  if (labels == nullptr || !labels->contains("com.docker.compose.version")) return Status::Ok();
  const std::string project = TextIn(*labels, "com.docker.compose.project");
  if (project.empty()) return Status::Ok();
  return NeedsEngine("`docker compose`", "On a manager, run `swarmctl stack deploy " + project +
                                             "` in the project's folder");
}

}  // namespace swarm::dockerapi
