#include "variable_service.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "kit/caller.h"
#include "removed_services.h"
#include "swarm/times.h"
#include "swarmd/v1/variables.calls.h"

namespace swarm::releases {
namespace {

constexpr std::size_t kLongestWord = 255;
constexpr int kMostVariables = 1000;
// Linux starts no program with a larger variable.
constexpr std::size_t kMostValueBytes = std::size_t{128} << 10;
constexpr std::size_t kMostStackBytes = std::size_t{256} << 10;

Status CheckWord(std::string_view what, const std::string& word) {
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
  if (!word.empty() && word.size() <= kLongestWord && std::ranges::none_of(word, is_control))
    return Status::Ok();
  return {Code::kInvalidArgument,
          fmt::format("the name of {} must have 1 to 255 bytes, and no control characters", what)};
}

Status CheckAssignment(const api::ChangeVariablesRequest::Assignment& one) {
  SWARM_RETURN_IF_ERROR(CheckWord("a variable", one.name()));
  // The text is not quoted, because it may be a value that was typed in the wrong place.
  if (one.name().find_first_of(" =\"'") != std::string::npos)
    return {Code::kInvalidArgument, "the name of a variable cannot have spaces, quotes or ="};
  if (one.value().contains('\0'))
    return {Code::kInvalidArgument, "the value of " + one.name() + " has a NUL byte"};
  if (one.value().size() <= kMostValueBytes) return Status::Ok();
  return {Code::kInvalidArgument,
          fmt::format("the value of {} has {} bytes, and the limit is 128 KiB; put it into a "
                      "secret or config",
                      one.name(), one.value().size())};
}

Status CheckChange(const api::ChangeVariablesRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckWord("a stack", request.stack()));
  SWARM_RETURN_IF_ERROR(CheckWord("an env file", request.file()));
  if (std::max(request.set_size(), request.unset_size()) > kMostVariables)
    return {Code::kResourceExhausted, "a stack can store at most 1,000 variables"};
  for (const auto& one : request.set()) SWARM_RETURN_IF_ERROR(CheckAssignment(one));
  for (const std::string& name : request.unset())
    SWARM_RETURN_IF_ERROR(CheckWord("a variable", name));
  return Status::Ok();
}

Status CheckTotal(const api::StackVariables& all) {
  std::size_t bytes = 0;
  for (const auto& one : all.variables()) bytes += one.name().size() + one.value().size();
  if (all.variables_size() <= kMostVariables && bytes <= kMostStackBytes) return Status::Ok();
  return {Code::kResourceExhausted,
          fmt::format("stack {} would have {} variables with {} bytes, and the limits are 1,000 "
                      "and 256 KiB; unset some, or put large values into secrets or configs",
                      all.stack(), all.variables_size(), bytes)};
}

// A record that cannot be parsed must not pass for a stack without variables.
Result<api::StackVariables> ReadVariables(const Reader& store, const std::string& stack) {
  const std::string key = kit::DerivedId(stack);
  if (auto stored = kVariables.Get(store, key)) return *std::move(stored);
  if (kVariables.Has(store, key))
    return Status(Code::kDataLoss, "the stored variables of stack " + stack + " are damaged");
  api::StackVariables none;
  none.set_stack(stack);
  return none;
}

// Without the variable, an administrator's deployment would go on with another value.
Status CheckDeployerMayUnset(const api::ChangeVariablesRequest& request,
                             const api::StackVariables& all) {
  for (const auto& one : all.variables()) {
    if (!one.kept_for_admin() || one.file() != request.file() ||
        !std::ranges::contains(request.unset(), one.name()))
      continue;
    return {Code::kPermissionDenied,
            fmt::format("an administrator has stored the variable {0}, so a deployer cannot unset "
                        "it; set it to an empty value with {0}=, or ask an administrator",
                        one.name())};
  }
  return Status::Ok();
}

// `stamp` has the fields that all assigned variables share.
api::ChangeVariablesResponse ApplyChange(const api::ChangeVariablesRequest& request,
                                         const api::StackVariable& stamp,
                                         api::StackVariables* all) {
  std::map<std::pair<std::string, std::string>, api::StackVariable> sorted;
  for (const auto& one : all->variables()) sorted[{one.file(), one.name()}] = one;
  api::ChangeVariablesResponse out;
  for (const std::string& name : request.unset()) {
    if (sorted.erase({request.file(), name}) > 0) out.add_removed(name);
  }
  for (const auto& one : request.set()) {
    const auto [entry, is_new] = sorted.try_emplace({request.file(), one.name()});
    const bool approves = entry->second.unapproved() && !stamp.unapproved();
    if (!is_new && !approves && entry->second.value() == one.value()) continue;
    const bool is_kept = entry->second.kept_for_admin() || !stamp.unapproved();
    entry->second = stamp;
    entry->second.set_kept_for_admin(is_kept);
    entry->second.set_name(one.name());
    entry->second.set_value(one.value());
    *(is_new ? out.add_added() : out.add_changed()) = one.name();
  }
  all->clear_variables();
  for (auto& [key, one] : sorted) *all->add_variables() = std::move(one);
  return out;
}

}  // namespace

void VariableService::Begin() {
  methods_.Add(api::Variables::kListVariables, this, &VariableService::List);
  methods_.Add(api::Variables::kChangeVariables, this, &VariableService::Change);
}

Status VariableService::List(const CallContext& call, const api::ListVariablesRequest& request,
                             UnaryReply& reply) {
  SWARM_ASSIGN_OR_RETURN(auto all, ReadVariables(*context_.Read(), request.stack()));
  if (access::CallerOf(call).role != access::Role::kAdmin) {
    for (api::StackVariable& one : *all.mutable_variables()) one.clear_unapproved();
  }
  if (const auto record = kRemovedServices.Get(*context_.Read(), kit::DerivedId(request.stack())))
    *all.mutable_removed_services() = record->removed_services();
  reply(Payload::Of(std::move(all)));
  return Status::Ok();
}

Status VariableService::Change(const CallContext& call, const api::ChangeVariablesRequest& request,
                               UnaryReply& reply) {
  SWARM_RETURN_IF_ERROR(CheckChange(request));
  api::StackVariable stamp;
  stamp.set_file(request.file());
  const access::Caller caller = access::CallerOf(call);
  stamp.set_changed_by(caller.Text());
  stamp.set_unapproved(caller.role != access::Role::kAdmin);
  SetTimestamp(context_.Now(), stamp.mutable_changed_at());
  const auto answer = std::make_shared<api::ChangeVariablesResponse>();
  // The transaction reads the record itself, so that concurrent changes add up.
  const auto write = [request, stamp, answer](Transaction& tx) -> Status {
    SWARM_ASSIGN_OR_RETURN(auto all, ReadVariables(tx, request.stack()));
    if (stamp.unapproved()) SWARM_RETURN_IF_ERROR(CheckDeployerMayUnset(request, all));
    *answer = ApplyChange(request, stamp, &all);
    SWARM_RETURN_IF_ERROR(CheckTotal(all));
    const std::string key = kit::DerivedId(request.stack());
    return all.variables().empty() ? kVariables.Remove(tx, key) : kVariables.Put(tx, key, all);
  };
  context_.Update(write, [answer, reply = std::move(reply)](const Status& written) mutable {
    written.ok() ? reply(Payload::Of(std::move(*answer))) : reply(written);
  });
  return Status::Ok();
}

}  // namespace swarm::releases
