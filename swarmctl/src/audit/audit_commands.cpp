#include "audit/audit_commands.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "access/owner_records.h"
#include "changes/compose_terms.h"
#include "cli/registration.h"
#include "manager/names_by_id.h"
#include "manager/resolve.h"
#include "output/listing.h"
#include "stacks/short_names.h"
#include "swarmd/v1/audit.calls.h"
#include "tasks/logs.h"

namespace swarm::ctl {
namespace {

namespace api = ::swarmd::v1;

constexpr std::uint64_t kDefaultRecords = 50;
constexpr std::uint64_t kMostRecords = 10'000;

// --limit has no short form, because -n is a flag of all commands.
FlagSpec LimitFlag() {
  return {"limit", 0, FlagKind::kUint, std::to_string(kDefaultRecords),
          "Maximum number of records to show, counted from the newest"};
}

// Fetches the records, and warns if some managers' records are missing.
Result<api::ListRecordsResponse> ListRecords(Invocation& run, api::ListRecordsRequest request) {
  const std::uint64_t limit = run.flags.Given("limit") ? run.flags.Uint("limit") : kDefaultRecords;
  if (limit == 0 || limit > kMostRecords) return run.Misused("--limit must be from 1 to 10000");
  // Ask for one extra record, to learn whether the list is truncated.
  request.set_limit(static_cast<std::uint32_t>(std::min(limit + 1, kMostRecords)));
  auto found = run.client.Call(api::Audit::kListRecords, request);
  SWARM_RETURN_IF_ERROR(found.status());
  const auto count = static_cast<std::uint64_t>(found->records_size());
  if (count > limit) found->mutable_records()->DeleteSubrange(0, static_cast<int>(count - limit));
  if (count > limit || count == kMostRecords) {
    run.err +=
        "Note: older records are left out; " +
        (limit < kMostRecords ? "--limit shows more than the newest " + std::to_string(limit) + "\n"
                              : "filter by --user, --stack or --object to see them\n");
  }
  for (const api::UnreadManager& manager : found->unread()) {
    const std::string& name = manager.hostname().empty() ? manager.node_id() : manager.hostname();
    run.Warn("the records of " + (name.empty() ? "former managers" : "manager " + name) +
             " are missing: " + OneLine(manager.reason()) +
             (manager.copied() ? "; a copy of its changes is shown instead" : ""));
  }
  return found;
}

std::string TimeOf(const api::AuditRecord& record) {
  google::protobuf::Timestamp whole_seconds;
  whole_seconds.set_seconds(record.time().seconds());
  return AbsoluteTime(whole_seconds);
}

std::string UserOf(const api::AuditRecord& record) {
  return record.user_kind() + (record.user().empty() ? "" : ":") + record.user();
}

// Returns the lookup that turns the IDs of networks and nodes in a record into names. It fetches
// the names from the managers at its first use.
changes::Hints HintsFrom(Client& client) {
  // All copies of the lookup share the names.
  return {[&client, names = std::make_shared<std::optional<NamesById>>()](const std::string& id) {
    if (!*names) names->emplace(client);
    return (*names)->Find(id);
  }};
}

// Returns the record's message, and a line for each change.
std::vector<std::string> DetailsOf(const api::AuditRecord& record, const changes::Hints& hints) {
  std::vector<std::string> out = changes::ChangesOfRecord(record, hints);
  if (!record.message().empty()) out.insert(out.begin(), OneLine(record.message()));
  if (out.empty() && record.kind() == "extension" && record.name() == access::kOwnerKind)
    out.emplace_back("internal: the cluster begins to record which grant owns which stack");
  if (record.more_changes() > 0) {
    out.push_back("and " + std::to_string(record.more_changes()) + " more changes");
  }
  return out;
}

// Prints each record as a row. Its details go on indented lines below, so they are never truncated.
void ShowRecords(Invocation& run, Form form, const api::ListRecordsResponse& found,
                 std::vector<Column> columns,
                 const std::function<std::vector<std::string>(const api::AuditRecord&)>& cells_of) {
  const changes::Hints hints = HintsFrom(run.client);
  if (form != Form::kText) {
    columns.emplace_back("Details", Column::Use::kField);
    return ShowObjects(run, form, found.records(), ListTable(), columns,
                       [&cells_of, &hints](const api::AuditRecord& record) {
                         std::vector<std::string> cells = cells_of(record);
                         cells.push_back(Join(DetailsOf(record, hints), "; "));
                         return cells;
                       });
  }
  std::vector<std::vector<std::string>> rows;
  rows.reserve(static_cast<std::size_t>(found.records_size()));
  for (const api::AuditRecord& record : found.records()) rows.push_back(cells_of(record));
  Table table = ListTable();
  FillTable(run, columns, rows, &table);
  const std::vector<std::string> lines = Split(table.Text(), '\n');
  constexpr std::size_t kHeaderLines = 2;
  for (std::size_t i = 0; i + 1 < lines.size(); ++i) {
    run.out += lines[i] + "\n";
    if (i < kHeaderLines) continue;
    for (const std::string& detail :
         DetailsOf(found.records(static_cast<int>(i - kHeaderLines)), hints)) {
      run.out += "    " + Escaped(detail) + "\n";
    }
  }
}

Status Audit(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("audit"));
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  api::ListRecordsRequest request;
  if (run.flags.Given("since")) {
    const auto since = ParseSince(run.flags.String("since"), run.now);
    if (!since.ok()) return run.Misused(since.status().message());
    *request.mutable_since() = *since;
  }
  request.set_user(run.flags.String("user"));
  request.set_stack(run.flags.String("stack"));
  request.set_object(run.flags.String("object"));
  request.set_refused(run.flags.Bool("refused"));
  SWARM_ASSIGN_OR_RETURN(const auto found, ListRecords(run, std::move(request)));
  ShowRecords(run, form, found,
              {"Time",
               {"Node", Column::Use::kExpendable},
               "User",
               {"From", Column::Use::kExpendable},
               "Method",
               "Object",
               "Outcome"},
              [](const api::AuditRecord& record) {
                const std::string& name = record.name().empty() ? record.id() : record.name();
                return std::vector<std::string>{
                    TimeOf(record),  record.node(),   UserOf(record),
                    record.from(),   record.method(), name.empty() ? record.kind() : name,
                    record.outcome()};
              });
  return Status::Ok();
}

// Warns of automatic changes that were refused, because no user saw their errors at the time.
void WarnOfRefusedAutomation(Invocation& run, const std::string& service_id,
                             const api::ListRecordsResponse& changes) {
  api::ListRecordsRequest request;
  request.set_object(service_id);
  request.set_user("automation");
  request.set_refused(true);
  request.set_limit(1);
  if (!changes.records().empty()) *request.mutable_since() = changes.records().rbegin()->time();
  const auto found = run.client.Call(api::Audit::kListRecords, request);
  if (!found.ok()) return;
  for (const api::AuditRecord& record : found->records()) {
    run.Warn(UserOf(record) + " was refused at " + TimeOf(record) + ": " +
             Join(DetailsOf(record, HintsFrom(run.client)), "; "));
  }
}

Status History(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::string name,
                         run.OneArgument("service ID missing", "history takes exactly 1 argument"));
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  // The history is also available for a removed service, and in a cluster without a leader.
  const Result<pb::Service> service = FindNamedService(run, name, Purpose::kShow);
  const Code code = service.status().code();
  if (!service.ok() && code != Code::kNotFound && code != Code::kUnavailable) {
    return service.status();
  }
  api::ListRecordsRequest request;
  request.set_kind("service");
  request.set_object(service.ok() ? service->id() : name);
  request.set_changes(true);
  SWARM_ASSIGN_OR_RETURN(const auto found, ListRecords(run, std::move(request)));
  if (found.records().empty()) {
    SWARM_RETURN_IF_ERROR(service.status());
    run.Warn("the audit log has no change of this service; older records may have been removed");
  }
  ShowRecords(run, form, found, {"Time", "User", {"From", Column::Use::kExpendable}, "Method"},
              [](const api::AuditRecord& record) {
                return std::vector<std::string>{TimeOf(record), UserOf(record), record.from(),
                                                record.method()};
              });
  if (service.ok()) WarnOfRefusedAutomation(run, service->id(), found);
  return Status::Ok();
}

Command AuditCommand() {
  return {"audit",
          {},
          "",
          "Show who changed what, who ran commands in tasks, and which calls were refused",
          {{"since", 0, FlagKind::kString, "",
            "Show only records since a time, such as 2h or 2030-01-31T12:00:00Z"},
           {"user", 0, FlagKind::kString, "",
            "Show only one user, such as alice, grant:alice or socket"},
           {"stack", 0, FlagKind::kString, "", "Show only the objects of this stack"},
           {"object", 0, FlagKind::kString, "", "Show only the object with this name or ID"},
           {"refused", 0, FlagKind::kBool, "", "Show only calls that were refused"},
           LimitFlag(),
           FormatFlag(),
           WholeTextFlag()},
          {},
          Audit,
          Completes::kNothing,
          "Shows the records of all managers, the newest last. Times are in UTC."};
}

const RegisteredCommand kAuditCommand(AuditCommand);

}  // namespace

Command ServiceHistoryCommand() {
  return {"history",
          {},
          "<service>",
          "Show the last changes of a service, and who made them",
          {LimitFlag(), FormatFlag(), WholeTextFlag()},
          {},
          History,
          Completes::kServices};
}

}  // namespace swarm::ctl
