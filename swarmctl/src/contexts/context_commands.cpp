// swarmctl context: create, ls, remove, update, use.
#include <filesystem>
#include <utility>

#include "access/grant_text.h"
#include "access/remote.h"
#include "base/json.h"
#include "cli/errors.h"
#include "cli/registration.h"
#include "contexts/contexts.h"
#include "output/listing.h"

namespace swarm::ctl {
namespace {

// On a node, commands must keep going to its own cluster, also while its swarmd is stopped.
bool HasNoOtherCluster(const Environment& environment) {
  const auto is_absent = [](const std::filesystem::path& path) {
    std::error_code error;
    return !std::filesystem::exists(path, error) && !error;
  };
  return environment.default_context.empty() && is_absent(environment.default_socket) &&
         is_absent("/etc/swarmd");
}

Status SaveContext(bool creates, Invocation& run) {
  if (run.arguments.size() < (creates || !run.flags.Given("credentials") ? 2U : 1U))
    return run.Misused(creates ? "name the context and at least one manager"
                               : "name the context, and managers or --credentials");
  const std::string& name = run.arguments[0];
  if (name.contains('/')) return run.Misused("the context's name must come first");
  SWARM_ASSIGN_OR_RETURN(Contexts contexts, ReadContexts(run.environment));
  const Status exists = contexts.CheckHas(name);
  if (!creates && name == kDefaultContext) return Bad("the context default cannot be changed");
  if (!creates) SWARM_RETURN_IF_ERROR(exists);
  SavedContext& context = contexts.by_name[name];
  if (run.arguments.size() > 1)
    context.managers.assign(run.arguments.begin() + 1, run.arguments.end());
  if (creates || run.flags.Given("credentials"))
    context.credentials = run.flags.String("credentials");
  SWARM_RETURN_IF_ERROR(CheckIsNoGrantText(context.credentials));
  if (context.credentials == kGrantInVariable) {
    return Bad(
        "a context cannot store the grant in SWARM_GRANT\nhint: set SWARM_SOCKET to the "
        "managers' addresses instead, or name a grant's folder with --credentials");
  }
  std::error_code error;
  if (!context.credentials.empty()) {
    const std::filesystem::path folder = std::filesystem::canonical(context.credentials, error);
    if (error) return Bad("cannot use the grant " + context.credentials + ": " + error.message());
    context.credentials = folder.string();
  }
  for (const std::string& address : context.managers) {
    SWARM_RETURN_IF_ERROR(CheckRemoteAddress(address, !context.credentials.empty()));
  }
  if (creates && exists.ok())
    return Bad("context " + name +
               " exists\nhint: choose another name, or use `swarmctl context update`");
  const bool selects =
      creates && contexts.by_name.size() == 1 && HasNoOtherCluster(run.environment);
  if (selects) contexts.current = name;
  SWARM_RETURN_IF_ERROR(WriteContexts(run.environment, contexts));
  run.out += Escaped(name) + "\n";
  if (selects) {
    run.err += "Note: your commands now go to this context\n";
  } else if (creates) {
    run.err +=
        "Note: to send your commands there, run `swarmctl context use " + Escaped(name) + "`\n";
  }
  return Status::Ok();
}

Status UseContext(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(Contexts contexts, ReadContexts(run.environment));
  SWARM_ASSIGN_OR_RETURN(contexts.current, run.OneArgument("context name missing",
                                                           "use command takes exactly 1 argument"));
  SWARM_RETURN_IF_ERROR(contexts.CheckHas(contexts.current));
  const std::string& overriding = run.environment.default_context;
  if (!overriding.empty() && overriding != contexts.current)
    run.Warn("this has no effect until you unset SWARM_SOCKET and SWARM_CONTEXT");
  return WriteContexts(run.environment, contexts);
}

Status RemoveContexts(Invocation& run) {
  return run.ForEach("context name missing", [&run](const std::string& name) -> Status {
    SWARM_ASSIGN_OR_RETURN(Contexts contexts, ReadContexts(run.environment));
    SWARM_RETURN_IF_ERROR(contexts.CheckHas(name));
    if (contexts.by_name.erase(name) == 0) return Bad("the context default cannot be removed");
    if (contexts.current == name) {
      contexts.current = kDefaultContext;
      run.Warn("commands now go to this machine's local socket");
    }
    return WriteContexts(run.environment, contexts);
  });
}

Status ListContexts(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(Contexts contexts, ReadContexts(run.environment));
  if (!run.environment.default_context.empty()) contexts.current = run.environment.default_context;
  contexts.by_name[kDefaultContext] = {{run.environment.default_socket}, ""};
  if (form == Form::kIds) {
    for (const auto& [name, context] : contexts.by_name) run.out += Escaped(name) + "\n";
  } else if (form == Form::kJson) {
    auto list = nlohmann::json::array();
    for (const auto& [name, context] : contexts.by_name) {
      list.push_back({{"name", name},
                      {"current", name == contexts.current},
                      {"managers", context.managers},
                      {"credentials", context.credentials}});
    }
    run.out += base::WriteJson(list, 2) + "\n";
  } else {
    ShowRows(run, form, contexts.by_name, ListTable(),
             {"Name", "Current", "Managers", "Credentials"}, [&contexts](const auto& entry) {
               const auto& [name, context] = entry;
               return std::vector<std::string>{name, name == contexts.current ? "*" : "",
                                               Join(context.managers, ","), context.credentials};
             });
  }
  return Status::Ok();
}

Command ContextCommands() {
  return {
      "context",
      {},
      "",
      "Save cluster connections and switch between them",
      {},
      {{"create",
        {},
        "<name> <manager...>",
        "Save the addresses of a cluster's managers under a name",
        {},
        {},
        std::bind_front(SaveContext, true),
        Completes::kNothing,
        "swarmctl tries the managers in turn, and uses the first manager that answers, so name all "
        "of\n"
        "them. On a machine without swarmd, the first context becomes the current context."},
       {"ls", {"list"}, "", "List contexts", ListFlags(""), {}, ListContexts},
       {"remove",
        {"rm"},
        "<name...>",
        "Remove contexts",
        {},
        {},
        RemoveContexts,
        Completes::kContexts},
       {"update",
        {},
        "<name> [manager...]",
        "Replace the managers or the --credentials of a context",
        {},
        {},
        std::bind_front(SaveContext, false),
        Completes::kContexts},
       {"use", {}, "<name>", "Set the current context", {}, {}, UseContext, Completes::kContexts}},
      nullptr};
}

const RegisteredCommand kContextCommands(ContextCommands);

}  // namespace
}  // namespace swarm::ctl
