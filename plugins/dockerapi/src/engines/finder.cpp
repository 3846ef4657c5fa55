#include "engines/finder.h"

#include <array>
#include <utility>

#include "base/json.h"
#include "base/strings.h"
#include "engines/fan_out.h"

namespace swarm::dockerapi {
namespace {

// Says how engines describe one kind of object.
struct EngineObjectKind {
  const char* path_prefix;
  const char* path_suffix;
  const char* id_field;
  const char* name_field;
  const char* not_found_prefix;
  const char* not_found_suffix;
};
constexpr std::array<EngineObjectKind, 5> kEngineObjectKinds = {{
    {"/containers/", "/json", "Id", "Name", "No such container: ", ""},
    {"/exec/", "/json", "ID", "ID", "No such exec instance: ", ""},
    {"/images/", "/json", "Id", "Id", "No such image: ", ""},
    {"/volumes/", "", "Name", "Name", "get ", ": no such volume"},
    {"/networks/", "", "Id", "Name", "network ", " not found"},
}};

// Returns the objects in the replies that best match the name. Without a match, returns an engine's
// error (such as an ambiguous ID prefix) if there is one, and otherwise an empty list.
Result<std::vector<Located>> BestMatches(EngineObject kind, const QualifiedName& wanted,
                                         const EngineReplies& replies) {
  const EngineObjectKind& fields = kEngineObjectKinds.at(static_cast<std::size_t>(kind));
  // The objects that match by full ID, by name and by ID prefix, in this order of preference.
  std::array<std::vector<Located>, 3> matches;
  Status refusal;
  for (const auto& [engine, reply] : replies) {
    if (!reply.ok()) {
      const bool refused = reply.http_status >= 400 && reply.http_status != 404;
      if (refused && refusal.ok()) refusal = Status(reply.status.code(), reply.engine_message);
      continue;
    }
    const Json object = base::ParseJson(reply.body);
    Located found{engine, TextIn(object, fields.id_field), TextIn(object, fields.name_field),
                  reply.body};
    if (found.id.empty()) {
      if (refusal.ok()) refusal = engine->Unreadable(reply);
      continue;
    }
    // Skip networks that all nodes share. They belong to the cluster, not to an engine.
    if (kind == EngineObject::kNetwork && TextIn(object, "Scope") != "local") continue;
    if (!wanted.engine.empty() && !engine->IsCalled(wanted.engine)) continue;
    if (found.name.starts_with('/')) found.name.erase(0, 1);
    const std::size_t rank = found.id == wanted.name ? 0 : found.name == wanted.name ? 1 : 2;
    matches.at(rank).push_back(std::move(found));
  }
  for (std::vector<Located>& found : matches) {
    if (!found.empty()) return std::move(found);
  }
  SWARM_RETURN_IF_ERROR(refusal);
  return std::vector<Located>();
}

}  // namespace

QualifiedName SplitName(std::string_view text) {
  if (text.starts_with('/')) text.remove_prefix(1);
  const std::size_t slash = text.find('/');
  if (slash == text.npos) return {"", std::string(text)};
  return {std::string(text.substr(0, slash)), std::string(text.substr(slash + 1))};
}

ObjectPath SplitPath(const Request& request, std::string_view prefix) {
  constexpr std::string_view kWebSocket = "/attach/ws";
  const std::string rest = request.path.substr(prefix.size());
  const std::size_t end =
      rest.ends_with(kWebSocket) ? rest.size() - kWebSocket.size() : rest.rfind('/');
  if (request.method == "DELETE" || end == rest.npos) return {rest, ""};
  return {rest.substr(0, end), rest.substr(end)};
}

Async<Result<std::vector<Located>>> LocateAll(Engines& engines, EngineObject kind,
                                              const std::string& text) {
  const EngineObjectKind& words = kEngineObjectKinds.at(static_cast<std::size_t>(kind));
  const std::string not_found = words.not_found_prefix + text + words.not_found_suffix;
  QualifiedName wanted = SplitName(text);
  // The names of images have slashes of their own.
  if (kind == EngineObject::kImage) wanted = {"", text};
  if (wanted.name.empty()) co_return Status(Code::kNotFound, not_found);
  // A full ID is unique among containers and exec instances, so the first match is enough.
  std::function<bool(const EngineReply&)> suffices;
  if ((kind == EngineObject::kContainer || kind == EngineObject::kExec) &&
      wanted.name.size() == 64) {
    suffices = [field = words.id_field, id = wanted.name](const EngineReply& one) {
      return one.reply.ok() && TextIn(base::ParseJson(one.reply.body), field) == id;
    };
  }
  const Request inspect = MakeRequest("GET", words.path_prefix + wanted.name + words.path_suffix);
  const auto asked =
      FanOut(engines.scope(), engines.Ready(), inspect, QuickTimeout(engines), std::move(suffices));
  const EngineReplies replies = co_await asked;
  auto found = BestMatches(kind, wanted, replies);
  if (!found.ok() || !found->empty()) co_return found;
  co_return Status(Code::kNotFound, not_found + UnresponsiveNote(engines, replies));
}

Async<Result<Located>> Locate(Engines& engines, EngineObject kind, const std::string& text) {
  SWARM_CO_ASSIGN_OR_RETURN(auto found, co_await LocateAll(engines, kind, text));
  if (found.size() == 1) co_return std::move(found.front());
  std::vector<std::string> names;
  names.reserve(found.size());
  for (const Located& one : found) names.push_back(engines.NameOf(*one.engine) + "/" + one.name);
  co_return Status(Code::kInvalidArgument,
                   text + " is on several engines: " + base::Join(names, ", "));
}

}  // namespace swarm::dockerapi
