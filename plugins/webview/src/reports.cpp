#include "reports.h"

#include <type_traits>
#include <utility>
#include <vector>

#include "base/status_text.h"
#include "base/strings.h"
#include "changes/compose_terms.h"
#include "rollout/history.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/audit.calls.h"
#include "swarmd/v1/backup_repository.calls.h"
#include "swarmd/v1/gateway.calls.h"
#include "swarmd/v1/problems.calls.h"
#include "swarmd/v1/releases.calls.h"
#include "swarmd/v1/usage.calls.h"

namespace swarm::webview {
namespace {

namespace api = ::swarmd::v1;

constexpr std::size_t kMostUsageIds = 200;
constexpr std::uint32_t kHistoryLength = 50;

template <class Request, class Response, class Convert>
void Report(Channel& channel, UnaryMethod<Request, Response> method,
            std::type_identity_t<Request> request, const ExchangePtr& exchange, Convert convert) {
  CallOptions options;
  options.timeout = std::chrono::seconds(10);
  CallUnary(channel, method, std::move(options), std::move(request),
            [exchange, convert = std::move(convert)](const auto& response) {
              exchange->Reply(response.ok() ? JsonResponse(200, convert(**response))
                                            : ErrorResponse(response.status()));
            });
}

rollout::NetworkNames NetworkNamesOf(const View& view) {
  rollout::NetworkNames out;
  (void)view.ForEach<pb::Network>(By::All(), [&out](const pb::Network& network) {
    out[network.id()] = network.spec().annotations().name();
  });
  return out;
}

// Unknown figures are left out. A limit of 0 means no limit.
Json UsageItem(const api::UsageFigures& figures, double cpu_limit, std::uint64_t memory_limit,
               const api::UsageHistory* history) {
  Json out = {{"limits", {{"cpus", cpu_limit}, {"memory", memory_limit}}}};
  if (figures.has_cpus()) out["cpus"] = figures.cpus();
  if (figures.has_memory_bytes()) out["memory"] = figures.memory_bytes();
  if (history == nullptr) return out;
  const auto list = [](const auto& values) {
    return std::vector<float>(values.begin(), values.end());
  };
  out["history"] = {{"cpus", list(history->cpus())},
                    {"memory", list(history->memory_bytes())},
                    {"seconds", history->step_milliseconds() / 1000.0 * history->cpus_size()}};
  return out;
}

Json UsageToJson(const api::GetUsageResponse& response) {
  Json items = Json::object();
  for (const api::ServiceUsage& service : response.services()) {
    const std::uint32_t tasks = service.measured_tasks();
    // Skip a service without measured tasks, because its figures would be meaningless zeros.
    if (tasks == 0) continue;
    items[service.service_id()] =
        UsageItem(service.usage(), service.cpu_limit() * tasks,
                  service.memory_limit_bytes() * tasks, &service.history());
  }
  for (const api::TaskUsage& task : response.tasks()) {
    items[task.task_id()] =
        UsageItem(task.usage(), task.cpu_limit(), task.memory_limit_bytes(), nullptr);
  }
  for (const api::NodeUsage& node : response.nodes()) {
    const api::UsageFigures& figures =
        node.machine().has_memory_bytes() ? node.machine() : node.tasks();
    items[node.node_id()] = UsageItem(figures, node.cpus(), node.memory_bytes(), &node.history());
    Json& item = items[node.node_id()];
    for (const auto& [name, message] : node.conditions()) item["conditions"][name] = message;
    if (!node.has_disk()) continue;
    item["disk"] = {{"free", node.disk().free_bytes()}, {"size", node.disk().size_bytes()}};
  }
  return {{"items", std::move(items)}, {"interval", response.interval_milliseconds() / 1000.0}};
}

Json HistoryToJson(const api::ListRecordsResponse& response, rollout::NetworkNames names) {
  const swarm::changes::Hints hints{[&names](const std::string& id) { return names[id]; }};
  Json items = Json::array();
  for (auto record = response.records().rbegin(); record != response.records().rend(); ++record) {
    Json changes = Json::array();
    for (const api::FieldChange& change : record->changes()) {
      changes.push_back(
          {{"field", change.field()}, {"from", change.old_value()}, {"to", change.new_value()}});
    }
    items.push_back({{"at", record->time().seconds()},
                     {"user", record->user()},
                     {"userKind", record->user_kind()},
                     {"from", record->from()},
                     {"via", record->via()},
                     {"method", record->method()},
                     {"message", record->message()},
                     {"changes", std::move(changes)},
                     {"lines", swarm::changes::ChangesOfRecord(*record, hints)},
                     {"more", record->more_changes()}});
  }
  Json unread = Json::array();
  for (const api::UnreadManager& manager : response.unread()) {
    unread.push_back(manager.hostname().empty() ? manager.node_id() : manager.hostname());
  }
  return {{"total", response.records_size()},
          {"items", std::move(items)},
          {"unread", std::move(unread)}};
}

Json DomainsToJson(const api::ListDomainsResponse& response) {
  Json items = Json::array();
  for (const api::Domain& domain : response.domains()) {
    items.push_back({{"name", domain.host() + domain.path()},
                     {"service", domain.service_id()},
                     {"serviceName", domain.service_name()},
                     {"certificate", api::Domain::Certificate_Name(domain.certificate())},
                     {"protection", domain.protection()},
                     {"secret", domain.secret_name()},
                     {"ends", domain.certificate_ends_at().seconds()},
                     {"ordering", domain.ordering()},
                     {"nextOrder", domain.next_order_at().seconds()},
                     {"error", domain.error()}});
  }
  const std::vector<std::string> warnings(response.warnings().begin(), response.warnings().end());
  return {{"items", std::move(items)}, {"warnings", warnings}};
}

Json ProblemsToJson(const api::ListProblemsResponse& response) {
  constexpr std::size_t kShown = 5;
  Json items = Json::array();
  for (const api::ListedProblem& problem : response.problems()) {
    if (items.size() == kShown) break;
    items.push_back({{"key", problem.key()},
                     {"text", problem.text()},
                     {"severity", problem.severity()},
                     {"since", problem.since().seconds()},
                     {"stack", problem.stack()},
                     {"release", problem.release()},
                     {"command", problem.command()}});
  }
  return {{"items", items}, {"total", response.problems_size()}};
}

Json BackupsToJson(const api::BackupCoverage& coverage) {
  Json items = Json::array();
  for (const api::BackupCoverage::Item& item : coverage.items()) {
    const api::BackupStatus& status = item.status();
    Json errors = Json::object();
    for (const auto& [name, attempts] : {std::pair{"saved", &status.saved()},
                                         {"verified", &status.verified()},
                                         {"restored", &status.restored()},
                                         {"pruned", &status.pruned()}}) {
      if (attempts->has_failed_at()) errors[name] = attempts->error();
    }
    items.push_back({{"name", item.name()},
                     {"stack", item.stack()},
                     {"node", item.node_id()},
                     {"nodeName", item.hostname()},
                     {"dumpOf", item.dump_of()},
                     {"saved", status.saved().good_at().seconds()},
                     {"verified", status.verified().good_at().seconds()},
                     {"next", item.next_at().seconds()},
                     {"overdue", item.overdue()},
                     {"notCovered", item.not_covered()},
                     {"lastFull", status.last_full().id()},
                     {"errors", std::move(errors)}});
  }
  return {{"items", std::move(items)},
          {"repository", coverage.repository()},
          {"superseded", coverage.superseded()},
          {"standby", coverage.has_recovery()}};
}

Json ReleasesToJson(const api::ListReleasesResponse& response, const rollout::NetworkNames& names) {
  constexpr std::size_t kMostDetails = 100;
  Json items = Json::array();
  for (int i = response.releases_size() - 1; i >= 0; --i) {
    const api::Release& release = response.releases(i);
    std::vector<std::string> details =
        rollout::DetailsOfRelease(i > 0 ? &response.releases(i - 1) : nullptr, release, names);
    if (!release.reason().empty()) details.erase(details.begin());
    const std::size_t count = details.size();
    details.resize(std::min(count, kMostDetails));
    items.push_back({{"number", release.number()},
                     {"at", release.created_at().seconds()},
                     {"user", release.user()},
                     {"client", release.client()},
                     {"origin", rollout::OriginText(release)},
                     {"outcome", rollout::OutcomeText(release)},
                     {"reason", release.reason()},
                     {"toWrite", std::vector<std::string>(release.to_write().begin(),
                                                          release.to_write().end())},
                     {"kept", !release.too_large()},
                     {"changes", details},
                     {"more", count - details.size()}});
  }
  return {{"total", response.releases_size()}, {"items", std::move(items)}};
}

}  // namespace

void ReportReleases(Channel& channel, const View& view, const ExchangePtr& exchange) {
  api::ListReleasesRequest request;
  request.set_stack(base::StatusText(exchange->request().Query("stack")));
  Report(
      channel, api::Releases::kListReleases, std::move(request), exchange,
      [names = NetworkNamesOf(view)](const auto& listed) { return ReleasesToJson(listed, names); });
}

void ReportUsage(Channel& channel, const ExchangePtr& exchange) {
  api::GetUsageRequest request;
  std::size_t count = 0;
  int kinds = 0;
  const auto read = [&](const char* name, google::protobuf::RepeatedPtrField<std::string>* ids) {
    for (std::string& id : base::SplitNonEmpty(exchange->request().Query(name), ",")) {
      ids->Add(std::move(id));
      ++count;
    }
    kinds += ids->empty() ? 0 : 1;
    return !ids->empty();
  };
  request.set_services(read("services", request.mutable_service_ids()));
  request.set_tasks(read("tasks", request.mutable_task_ids()));
  request.set_nodes(read("nodes", request.mutable_node_ids()));
  request.set_history(true);
  if (kinds != 1 || count > kMostUsageIds) {
    return exchange->Reply(
        ErrorResponse(400, "name 1 to 200 services, tasks or nodes, all of one kind"));
  }
  Report(channel, api::Usage::kGetUsage, std::move(request), exchange, UsageToJson);
}

void ReportHistory(Channel& channel, const std::string& service_id, const View& view,
                   const ExchangePtr& exchange) {
  api::ListRecordsRequest request;
  request.set_kind("service");
  request.set_object(service_id);
  request.set_changes(true);
  request.set_limit(kHistoryLength);
  Report(
      channel, api::Audit::kListRecords, std::move(request), exchange,
      [names = NetworkNamesOf(view)](const auto& listed) { return HistoryToJson(listed, names); });
}

void ReportDomains(Channel& channel, const ExchangePtr& exchange) {
  Report(channel, api::Gateway::kListDomains, {}, exchange, DomainsToJson);
}

void ReportBackups(Channel& channel, const ExchangePtr& exchange) {
  Report(channel, api::BackupRepository::kGetCoverage, {}, exchange, BackupsToJson);
}

void ReportProblems(Channel& channel, const ExchangePtr& exchange) {
  Report(channel, api::Problems::kListProblems, {}, exchange, ProblemsToJson);
}

}  // namespace swarm::webview
