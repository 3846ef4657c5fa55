#include "watch.h"

#include <chrono>
#include <utility>

namespace swarm::ctl {
namespace {

// A manager that serves the method says so at once.
constexpr Duration kMostPatience = std::chrono::seconds(5);

}  // namespace

Result<std::optional<Watch>> OpenWatch(Client& client, pb::WatchRequest request, bool past) {
  Metadata metadata;
  if (past) metadata.emplace("swarm-resume", "oldest");
  SWARM_ASSIGN_OR_RETURN(
      Answers answers,
      client.Open("Watch/Watch", Payload::Of(std::move(request)), std::move(metadata)));
  if (!answers.Wait(kMostPatience)) return std::optional<Watch>();
  const auto first = answers.Next();
  // There may be another manager soon.
  if (first.status().code() == Code::kUnavailable) return first.status();
  if (!first.ok() || !*first) return std::optional<Watch>();
  SWARM_ASSIGN_OR_RETURN(auto message, (*first)->As<pb::WatchMessage>());
  return std::optional<Watch>(Watch{std::move(answers), std::move(message)});
}

pb::WatchRequest::WatchEntry* AddKind(const std::string& kind, pb::WatchRequest* request) {
  auto* entry = request->add_entries();
  entry->set_kind(kind);
  entry->set_action(static_cast<pb::WatchActionKind>(
      pb::WATCH_ACTION_CREATE | pb::WATCH_ACTION_UPDATE | pb::WATCH_ACTION_REMOVE));
  return entry;
}

}  // namespace swarm::ctl
