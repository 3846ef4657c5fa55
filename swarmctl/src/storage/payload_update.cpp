#include "storage/payload_update.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <type_traits>
#include <utility>
#include <vector>

#include "manager/adapter.h"
#include "manager/releases.h"
#include "model/service.h"
#include "model/stack.h"
#include "output/words.h"
#include "rollout/objects.h"
#include "services/admission_warnings.h"
#include "stacks/cluster_state.h"
#include "stacks/short_names.h"
#include "storage/payload_versions.h"
#include "swarmd/v1/labels.calls.h"
#include "wait/wait.h"

namespace swarm::ctl {
namespace {

// The leader's rule about replaced versions came with option::kVariables. Its list of labels has
// none of secrets and configs.
Status CheckLeaderKeepsReplacements(Client& client) {
  SWARM_RETURN_IF_ERROR(CheckLeaderHas(client, peers::kReplacedVersions));
  SWARM_ASSIGN_OR_RETURN(const auto known, client.Call(swarmd::v1::Labels::kListLabels,
                                                       swarmd::v1::ListLabelsRequest()));
  const auto is_new = [](const auto& label) { return label.key() == option::kVariables.key; };
  if (std::ranges::any_of(known.labels(), is_new)) return Status::Ok();
  return {Code::kUnimplemented,
          fmt::format("{}, because the leader runs an earlier release\nhint: run `swarmctl cluster "
                      "upgrade` first",
                      peers::kReplacedVersions.lack)};
}

template <class Kind>
class PayloadUpdate {
 public:
  using Object = typename Kind::Object;

  PayloadUpdate(Invocation& run, std::string name) : run_(run), name_(std::move(name)) {}

  Status Run(const std::string& data) {
    SWARM_ASSIGN_OR_RETURN(earlier_, VersionsOf<Kind>(run_.client, name_));
    SWARM_RETURN_IF_ERROR(CheckUpdatable());
    SWARM_RETURN_IF_ERROR(CheckLeaderKeepsReplacements(run_.client));
    SWARM_RETURN_IF_ERROR(StoreVersion(data));
    // From here on, the leader gives no further service an earlier version.
    for (const Object& version : earlier_) SWARM_RETURN_IF_ERROR(MarkReplaced(version));
    const Status rolled_out = RollOut();
    if (rolled_out.ok()) RemoveNeedlessVersions();
    if (rolled_out.ok() || rolled_out.code() == Code::kUnavailable) return rolled_out;
    return rolled_out.WithMessage(
        fmt::format("{}\nhint: {} has its new value, but some tasks may still have the former one; "
                    "run this command again to finish",
                    rolled_out.message(), Subject()));
  }

 private:
  std::string Subject() const { return fmt::format("{} {}", Kind::kWord, Escaped(name_)); }

  void Say(const std::string& line) {
    run_.err += line + "\n";
    run_.Flush();
  }

  Status CheckUpdatable() const {
    if (earlier_.empty()) {
      return {Code::kNotFound,
              fmt::format("{} not found\nhint: create it with `swarmctl {} create {}`", Subject(),
                          Kind::kWord, Escaped(name_))};
    }
    if (option::kProjectFile.In(earlier_.front().spec().annotations())) {
      return {Code::kFailedPrecondition,
              Subject() + " is a copy of a project's file; change that file, and deploy"};
    }
    if constexpr (std::is_same_v<Kind, Secrets>) {
      if (earlier_.front().spec().has_driver()) {
        return {
            Code::kFailedPrecondition,
            Subject() + " gets its value from a driver; change it there, and restart the services"};
      }
    }
    return Status::Ok();
  }

  Result<bool> HasData(const Object& version, const std::string& data) const {
    if constexpr (std::is_same_v<Kind, Secrets>) {
      return SecretHasContent(run_.client, version, data);
    } else {
      return version.spec().data() == data;
    }
  }

  Status StoreVersion(const std::string& data) {
    SWARM_ASSIGN_OR_RETURN(const bool is_same, HasData(earlier_.front(), data));
    if (is_same && !services::IsReplaced(earlier_.front())) {
      current_ = earlier_.front();
      earlier_.erase(earlier_.begin());
      Say(Subject() + " already has this value");
    } else {
      typename Kind::Spec wanted = earlier_.front().spec();
      wanted.set_data(data);
      wanted.mutable_annotations()->set_name(name_);
      option::kVersionReplaced.Erase(wanted.mutable_annotations()->mutable_labels());
      const auto writes = services::WritesToDeploy(earlier_, wanted, run_.now);
      SWARM_ASSIGN_OR_RETURN(current_, Kind::Create(run_.client, writes.back().spec));
      Say(Subject() + " has a new value, which is stored as " + Escaped(NameOf(current_)));
    }
    run_.out += current_.id() + "\n";
    return Status::Ok();
  }

  Status MarkReplaced(const Object& version) {
    if (services::IsReplaced(version)) return Status::Ok();
    typename Kind::Spec spec = version.spec();
    spec.clear_data();
    option::kVersionReplaced.Set(spec.mutable_annotations()->mutable_labels(), "true");
    return Kind::Update(run_.client, version, spec);
  }

  // Returns whether anything has changed.
  bool PointAtCurrent(pb::ServiceSpec* spec) const {
    bool changed = false;
    for (auto& use : *Kind::Uses(spec)) {
      if (!std::ranges::contains(earlier_, Kind::IdOf(use), &Object::id)) continue;
      Kind::Point(current_, &use);
      changed = true;
    }
    return changed;
  }

  Result<pb::Service> UpdateUser(pb::Service service) {
    constexpr int kMostAttempts = 10;
    for (int attempt = 1;; ++attempt) {
      pb::UpdateServiceRequest request;
      request.set_service_id(service.id());
      *request.mutable_service_version() = service.meta().version();
      *request.mutable_spec() = service.spec();
      if (!PointAtCurrent(request.mutable_spec())) return service;
      const auto written = run_.client.Call(pb::Control::kUpdateService, request);
      if (written.ok()) {
        ShowAdmissionWarnings(run_, *written);
        Say("service " + Escaped(NameOf(service)) + " updated");
        return written->service();
      }
      if (!rollout::IsVersionConflict(written.status()) || attempt == kMostAttempts)
        return written.status();
      SWARM_ASSIGN_OR_RETURN(service, FindService(run_.client, service.id()));
    }
  }

  Status RollOut() {
    SWARM_ASSIGN_OR_RETURN(const auto all,
                           run_.client.Call(pb::Control::kListServices, pb::ListServicesRequest()));
    std::vector<pb::Service> running;
    std::vector<std::string> refusals;
    for (const pb::Service& service : all.services()) {
      pb::ServiceSpec probe = service.spec();
      const bool is_behind = PointAtCurrent(&probe);
      const model::Service meaning = model::Of(service);
      if ((!is_behind && !Uses<Kind>(probe, current_)) || meaning.IsOneOff()) continue;
      // An update would run it again, which nobody has asked for.
      if (meaning.IsJob() && !meaning.RunsOnlyOnSchedule()) {
        if (is_behind)
          Say("job " + Escaped(NameOf(service)) +
              " runs with the new value at its next deployment");
        continue;
      }
      auto updated = UpdateUser(service);
      if (!updated.ok()) {
        refusals.push_back("service " + Escaped(NameOf(service)) +
                           " was not updated: " + updated.status().message());
      } else if (!meaning.IsJob() && !meaning.IsStopped()) {
        running.push_back(*std::move(updated));
      }
    }
    if (!refusals.empty()) return {Code::kAborted, Join(refusals, "\n")};
    if (run_.flags.Given("wait") && !ShallWait(run_)) return Status::Ok();
    return AwaitServices(run_, running);
  }

  // A rollback needs the version that it names, although it gets the current one. The version with
  // the plain name stays too, so that the name remains taken. What cannot be removed now is removed
  // by the next update.
  void RemoveNeedlessVersions() {
    // A stack's files may still have any of these values, which a deployment must recognize.
    if (!model::StackOf(current_).empty()) return;
    const auto all = run_.client.Call(pb::Control::kListServices, pb::ListServicesRequest());
    const auto releases = ListReleaseNeeds(run_.client);
    if (!all.ok() || !releases.ok()) return;
    std::set<std::string> needed = services::PayloadsInUse(all->services());
    for (const auto& needs : releases->needs()) needed.insert_range(needs.payload_ids());
    for (const Object& version : earlier_) {
      if (NameOf(version) != name_ && !needed.contains(version.id()))
        (void)Kind::Remove(run_.client, version.id());
    }
  }

  Invocation& run_;
  const std::string name_;
  Object current_;
  std::vector<Object> earlier_;
};

// In a project's folder, a key of its files means the project's object, as it does for volumes.
template <class Kind>
Result<std::string> NamedPayload(Invocation& run, const std::string& text) {
  std::string own = PayloadOfProject(run, std::string(Kind::kWord), text);
  if (own.empty() || own == text) return text;
  SWARM_ASSIGN_OR_RETURN(const auto other, VersionsOf<Kind>(run.client, text));
  if (other.empty()) return own;
  SWARM_ASSIGN_OR_RETURN(const auto versions, VersionsOf<Kind>(run.client, own));
  if (versions.empty()) return text;
  return Status(
      Code::kInvalidArgument,
      fmt::format(
          "{0} may be this project's {2} {1}, or the {2} {0}\nhint: write {1}, or the ID {3}",
          Escaped(text), Escaped(own), Kind::kWord, other.front().id()));
}

}  // namespace

template <class Kind>
Status UpdatePayload(Invocation& run, const std::string& text, const std::string& data) {
  SWARM_ASSIGN_OR_RETURN(const std::string name, NamedPayload<Kind>(run, text));
  // A deployment may have removed the version with the plain name.
  const auto found = Kind::Find(run.client, name, Purpose::kChange);
  if (!found.ok() && found.status().code() != Code::kNotFound) return found.status();
  return PayloadUpdate<Kind>(run, found.ok() ? services::NameInStack(*found) : name).Run(data);
}

template Status UpdatePayload<Secrets>(Invocation&, const std::string&, const std::string&);
template Status UpdatePayload<Configs>(Invocation&, const std::string&, const std::string&);

}  // namespace swarm::ctl
