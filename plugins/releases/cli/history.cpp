#include "history.h"

#include <absl/strings/str_cat.h>

#include <set>
#include <utility>

#include "convert/stack.h"
#include "output/listing.h"
#include "stacks/diff.h"

namespace swarm::ctl {
namespace {

using NetworkNames = std::map<std::string, std::string>;

// Restarts and logins are no part of a release, and the label only repeats the image.
pb::ServiceSpec ComparedPart(pb::ServiceSpec spec) {
  spec.mutable_task()->clear_force_update();
  if (spec.task().has_container()) spec.mutable_task()->mutable_container()->clear_pull_options();
  spec.mutable_annotations()->mutable_labels()->erase(convert::kImageLabel);
  return spec;
}

std::string OriginText(const Release& release) {
  if (release.origin() == Release::ROLLBACK) return absl::StrCat("rollback to ", release.target());
  return ToLower(Release::Origin_Name(release.origin()));
}

// `before` is null for the oldest release that is kept.
std::vector<std::string> DetailsOfRelease(const Release* before, const Release& release,
                                          const NetworkNames& networks) {
  std::vector<std::string> out;
  if (!release.reason().empty()) out.push_back(OneLine(release.reason()));
  if (release.too_large() || (before != nullptr && before->too_large())) {
    out.emplace_back("its changes are not known, because a release was too large to be kept");
  } else if (before != nullptr || (release.number() == 1 && release.origin() != Release::FOUND)) {
    if (before != nullptr && before->number() + 1 != release.number()) {
      out.push_back(absl::StrCat("changes since release ", before->number(), ":"));
    }
    for (std::string& line : ReleaseChanges(before ? *before : Release(), release, networks)) {
      out.push_back(std::move(line));
    }
  }
  return out;
}

void PrintDetails(Invocation& run, std::vector<std::string> details) {
  constexpr std::size_t kMostLines = 12;
  if (details.size() > kMostLines && !run.flags.Bool(WholeTextFlag().name)) {
    const std::size_t more = details.size() - kMostLines + 1;
    details.resize(kMostLines);
    details.back() = absl::StrCat("and ", more, " more; --", WholeTextFlag().name, " shows all");
  }
  for (const std::string& detail : details) run.out += "    " + Escaped(detail) + "\n";
}

Status ShowStackHistory(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::string stack,
                         run.OneArgument("stack name missing", "history takes exactly 1 argument"));
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  SWARM_ASSIGN_OR_RETURN(const Releases releases, HistoryOf(run.client, stack));
  if (form == Form::kJson) {
    ShowJson(run, releases);
    return Status::Ok();
  }
  SWARM_ASSIGN_OR_RETURN(const auto networks, run.client.Call<pb::ListNetworksResponse>(
                                                  "ListNetworks", pb::ListNetworksRequest()));
  NetworkNames names;
  for (const pb::Network& network : networks.networks()) {
    names[network.id()] = network.spec().annotations().name();
  }
  std::vector<std::vector<std::string>> rows;
  std::vector<std::vector<std::string>> details;
  const Release* before = nullptr;
  for (const Release& release : releases) {
    details.push_back(DetailsOfRelease(std::exchange(before, &release), release, names));
    google::protobuf::Timestamp time;
    time.set_seconds(release.created_at().seconds());
    rows.push_back({std::to_string(release.number()), AbsoluteTime(time), release.user(),
                    release.client(), OriginText(release), OutcomeText(release),
                    Join(details.back(), "; ")});
  }
  const std::vector<Column> columns = {"Release",
                                       "Time",
                                       "User",
                                       {"Client", Column::Use::kExpendable},
                                       "Origin",
                                       "Outcome",
                                       {"Details", Column::Use::kField}};
  if (form == Form::kTemplate) {
    ShowRows(run, form, rows, ListTable(), columns, [](const auto& row) { return row; });
    return Status::Ok();
  }
  Table table = ListTable();
  FillTable(run, columns, rows, &table);
  const std::vector<std::string> lines = Split(table.Text(), '\n');
  constexpr std::size_t kHeaderLines = 2;
  for (std::size_t i = 0; i < rows.size() + kHeaderLines; ++i) {
    run.out += lines.at(i) + "\n";
    if (i >= kHeaderLines) PrintDetails(run, std::move(details[i - kHeaderLines]));
  }
  return Status::Ok();
}

}  // namespace

std::vector<std::string> ReleaseChanges(const Release& before, const Release& after,
                                        const std::map<std::string, std::string>& network_names) {
  std::set<std::string> names;
  for (const Release* release : {&before, &after}) {
    for (const auto& [name, service] : release->services()) names.insert(name);
  }
  std::vector<std::string> out;
  for (const std::string& name : names) {
    if (!after.services().contains(name)) {
      out.push_back(name + " removed");
      continue;
    }
    const pb::ServiceSpec& spec = after.services().at(name).spec();
    if (!before.services().contains(name)) {
      out.push_back(absl::StrCat(name, " created with ", spec.task().container().image()));
      continue;
    }
    for (const FieldChange& change : DiffServices(ComparedPart(before.services().at(name).spec()),
                                                  ComparedPart(spec), network_names)) {
      out.push_back(absl::StrCat(name, ": ", change.Text()));
    }
  }
  return out;
}

std::string OutcomeText(const Release& release) {
  return ToLower(Release::State_Name(release.state()));
}

Result<Releases> HistoryOf(Client& client, const std::string& stack) {
  SWARM_RETURN_IF_ERROR(CheckNotBlank("the stack's name", stack));
  SWARM_ASSIGN_OR_RETURN(Releases releases, ListReleases(client, stack));
  if (!releases.empty()) return releases;
  return Status(Code::kNotFound,
                "there is no stack named " + Escaped(stack) + "; `swarmctl stack ls` lists them");
}

Command StackHistoryCommand() {
  return {"history",
          {},
          "<stack>",
          "Show the releases of a stack: who made them, what changed, and how they ended",
          {FormatFlag(), WholeTextFlag()},
          {},
          ShowStackHistory,
          Completes::kNothing,
          "The newest comes last. Times are in UTC."};
}

}  // namespace swarm::ctl
