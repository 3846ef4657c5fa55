#include "stacks/lacking_variables.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "manager/adapter.h"
#include "model/service.h"
#include "output/output.h"
#include "output/words.h"
#include "stacks/deleted_services.h"
#include "stacks/project_marks.h"
#include "storage/local_volumes.h"
#include "swarm/times.h"
#include "swarmd/v1/variables.calls.h"

namespace swarm::ctl {
namespace {

using compose::VariableUse;
using Names = std::set<std::string>;

// Neither a variable's name nor the path of a sensible file has one.
constexpr char kSourceSeparator = ',';

std::string ListOf(const Names& names) {
  return Shortened(Join(std::vector(names.begin(), names.end()), ", "), 300);
}

Names FilledVariables(const pb::ServiceSpec& spec) {
  Names out;
  for (const std::string& entry : spec.task().container().env()) {
    const std::size_t equal = entry.find('=');
    if (equal != std::string::npos && equal + 1 < entry.size()) out.insert(entry.substr(0, equal));
  }
  return out;
}

// What the deployed services would lose.
class Losses {
 public:
  explicit Losses(const VariableUse& project) : project_(project) {}

  void Add(const pb::ServiceSpec& deployed, const pb::ServiceSpec& wanted,
           const VariableUse::Service& use) {
    const std::string& service = deployed.annotations().name();
    Names lost = FilledVariables(deployed);
    for (const std::string& kept : FilledVariables(wanted)) lost.erase(kept);
    // This needs no label, so it also covers services that another client has deployed.
    for (const auto& [entry, variable] : use.emptied) {
      if (lost.contains(entry)) variables_[variable].insert(service);
    }
    const auto noted =
        Split(std::string(model::Of(deployed).Value(option::kVariables)), kSourceSeparator);
    // A value of the shell is meant for one command, so its checkout may return to the default.
    const bool is_own = AreOfSameCheckout(MarksOfService(deployed), MarksOfService(wanted));
    for (const std::string& source : noted) {
      needs_stored_ = needs_stored_ || source == compose::kStoredSource;
      if (!project_.lacking.contains(source) || use.sources.contains(source)) continue;
      if (!source.starts_with(compose::kEnvFileMark)) {
        const bool may_return =
            is_own && std::ranges::contains(noted, compose::kShellMark + source);
        if (!may_return || project_.blank.contains(source)) variables_[source].insert(service);
      } else if (!lost.empty()) {
        files_[source.substr(compose::kEnvFileMark.size())][service] = lost;
      }
    }
  }

  Status Verdict(const std::string& stack) const {
    const std::string refusal = "stack " + Escaped(stack) + " was not changed, because ";
    if (!project_.unread.ok() && (needs_stored_ || !IsLacking(project_.unread))) {
      return {Code::kFailedPrecondition,
              refusal + "it needs its stored variables: " + project_.unread.message()};
    }
    if (variables_.empty() && files_.empty()) return Status::Ok();
    return {Code::kFailedPrecondition,
            refusal + "it would lose values that are lacking here:" + Lines() + Hints()};
  }

 private:
  std::string Lines() const {
    std::string out;
    for (const auto& [variable, services] : variables_) {
      out += "\n  " + Escaped(fmt::format("variable {} is not set, but had a value for {}",
                                          variable, ListOf(services)));
    }
    for (const auto& [file, services] : files_) {
      for (const auto& [service, lost] : services) {
        out += "\n  " + Escaped(fmt::format("env file {} is missing or empty, so {} would lose {}",
                                            file, service, ListOf(lost)));
      }
    }
    return out;
  }

  std::string Hints() const {
    std::string out =
        "\nhint: set the values here, or store them for all machines with `swarmctl stack env set` "
        "or `swarmctl stack env import`";
    if (!variables_.empty()) {
      out += fmt::format(
          "\nhint: to drop a value, deploy once with an empty one: put {}= before the command",
          Escaped(variables_.begin()->first));
    }
    if (!files_.empty()) {
      out +=
          "\nhint: to drop a file's values, remove it from `env_file`, or deploy once with a "
          "line such as NAME= in it";
    }
    return out;
  }

  const VariableUse& project_;
  std::map<std::string, Names> variables_;                     // the services of each
  std::map<std::string, std::map<std::string, Names>> files_;  // the lost entries, by service
  bool needs_stored_ = false;
};

// Has as much of the specification as Losses reads.
pb::ServiceSpec OutlineOf(const swarmd::v1::RemovedService& removed) {
  pb::ServiceSpec out;
  out.mutable_annotations()->set_name(removed.name());
  option::kVariables.Set(out.mutable_annotations()->mutable_labels(), removed.sources());
  option::kDefinedIn.Set(out.mutable_annotations()->mutable_labels(), removed.defined_in());
  for (const std::string& name : removed.filled())
    out.mutable_task()->mutable_container()->add_env(name + "=?");
  return out;
}

// Returns when the oldest of the stack's data was created. A folder may be of any age.
Result<WallTime> BeginOfData(Client& client, const convert::Stack& stack) {
  Names own;
  for (const auto& [key, volume] : stack.volumes) own.insert(volume.name);
  for (const auto& [key, service] : stack.services) {
    for (const model::Mount& mount : model::Of(service.spec).Mounts()) {
      if (!mount.WritesData()) continue;
      if (mount.Is(model::Mount::Kind::kFolder)) return WallTime::min();
      own.insert(mount.source());
    }
  }
  const auto listed = ListLocalVolumes(client, {});
  WallTime out = WallTime::max();
  if (IsLacking(listed.status())) return out;
  SWARM_RETURN_IF_ERROR(listed.status());
  for (const LocalVolume& copy : listed->volumes()) {
    if (own.contains(copy.volume().name()) && copy.state() != LocalVolume::SET_ASIDE)
      out = std::min(out, ToWallTime(copy.volume().created_at()));
  }
  return out;
}

// Returns the removed services whose data the deployment would use again.
Result<std::vector<pb::ServiceSpec>> RemovedWithData(Client& client, const convert::Stack& stack) {
  std::vector<pb::ServiceSpec> out;
  if (stack.variable_use.lacking.empty()) return out;
  swarmd::v1::ListVariablesRequest request;
  request.set_stack(stack.name);
  const auto listed = client.Call(swarmd::v1::Variables::kListVariables, request);
  if (IsLacking(listed.status())) return out;
  SWARM_RETURN_IF_ERROR(listed.status());
  if (listed->removed_services().empty()) return out;
  SWARM_ASSIGN_OR_RETURN(const WallTime begin, BeginOfData(client, stack));
  for (const auto& removed : listed->removed_services()) {
    if (begin <= ToWallTime(removed.removed_at())) out.push_back(OutlineOf(removed));
  }
  return out;
}

}  // namespace

Status GuardVariables(Client& client, const pb::ListServicesResponse& deployed,
                      convert::Stack* stack) {
  std::map<std::string, const pb::ServiceSpec*> specs;
  SWARM_ASSIGN_OR_RETURN(const auto removed, RemovedWithData(client, *stack));
  for (const pb::ServiceSpec& spec : removed) specs[spec.annotations().name()] = &spec;
  for (const pb::Service& service : deployed.services())
    specs[service.spec().annotations().name()] = &service.spec();
  Losses losses(stack->variable_use);
  for (auto& [key, service] : stack->services) {
    const auto use = stack->variable_use.services.find(
        service.pre_start_of.empty() ? key : service.pre_start_of);
    if (use == stack->variable_use.services.end()) continue;
    if (const auto old = specs.find(service.spec.annotations().name()); old != specs.end())
      losses.Add(*old->second, service.spec, use->second);
    const Names& sources = use->second.sources;
    if (sources.empty()) continue;
    option::kVariables.Set(
        service.spec.mutable_annotations()->mutable_labels(),
        Join(std::vector(sources.begin(), sources.end()), std::string(1, kSourceSeparator)));
  }
  return losses.Verdict(stack->name);
}

}  // namespace swarm::ctl
