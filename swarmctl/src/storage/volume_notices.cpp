#include "storage/volume_notices.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "manager/adapter.h"
#include "model/service.h"
#include "output/words.h"
#include "storage/local_volumes.h"
#include "swarmd/v1/local_volumes.calls.h"

namespace swarm::ctl {
namespace {

using ::swarmd::v1::ListVolumeNoticesResponse;
using ::swarmd::v1::VolumeNotice;

Result<std::shared_ptr<const ListVolumeNoticesResponse>> FetchVolumeNotices(
    Client& client, const std::vector<pb::Service>& services, bool refresh) {
  // The leader waits up to three seconds for nodes.
  constexpr Duration kNoticesTimeout = std::chrono::seconds(5);
  // A request without services would return the notices of all services.
  if (services.empty()) return std::make_shared<const ListVolumeNoticesResponse>();
  swarmd::v1::ListVolumeNoticesRequest request;
  for (const pb::Service& service : services) request.add_service_ids(service.id());
  request.set_refresh(refresh);
  return client.CallWithin(kNoticesTimeout, swarmd::v1::LocalVolumes::kListVolumeNotices,
                           std::move(request));
}

bool CanLoseItsVolume(const pb::ServiceSpec& spec) {
  const model::Service service = model::Of(spec);
  return !service.IsDisposable() && !service.IsGlobal() && MountsLocalVolume(spec.task());
}

}  // namespace

void PrintVolumeNotice(Invocation& run, const VolumeNotice& notice) {
  const bool is_note = notice.kind() == VolumeNotice::HOME || notice.kind() == VolumeNotice::NOTE;
  run.err += is_note ? "Note: " : "Warning: ";
  const std::string subject =
      notice.service().empty() ? "stack " + notice.stack() : "service " + notice.service();
  run.err += Escaped(subject + ": " + notice.text()) + "\n";
}

void PrintVolumeNotices(Invocation& run, const std::vector<pb::Service>& services, bool refresh,
                        const std::vector<VolumeNotice>* planned,
                        const std::set<std::string>& unchanged) {
  const auto found = FetchVolumeNotices(run.client, services, refresh);
  if (found.ok()) {
    for (const VolumeNotice& notice : (*found)->notices()) {
      if (notice.kind() == VolumeNotice::HOME && unchanged.contains(notice.service())) continue;
      const auto repeats = [&notice](const VolumeNotice& said) {
        return said.service() == notice.service() && said.text() == notice.text();
      };
      const bool is_known = planned != nullptr && (notice.kind() == VolumeNotice::CHANGED_MOUNT ||
                                                   std::ranges::any_of(*planned, repeats));
      if (!is_known) PrintVolumeNotice(run, notice);
    }
    return;
  }
  std::vector<std::string> names;
  for (const pb::Service& service : services) {
    if (CanLoseItsVolume(service.spec())) names.push_back(service.spec().annotations().name());
  }
  if (names.empty()) return;
  const std::string subject = (names.size() == 1 ? "service " : "services ") + Join(names, ", ");
  if (IsLacking(found.status())) {
    run.Warn(absl::StrCat(subject, ": tasks are not kept with their local volumes: ",
                          ExplainLack(run.client, peers::kLocalVolumes, found.status()).message(),
                          "; a task can start with an empty volume unless a constraint such as "
                          "node.hostname==NAME ties it to one node"));
  } else if (found.status().code() == Code::kUnavailable) {
    run.Warn(absl::StrCat(subject,
                          ": the leader did not say whether the tasks have their data; see "
                          "`swarmctl service ps ",
                          Join(names, " "), "`"));
  }
}

void PrintVolumeFaults(Invocation& run, const std::vector<pb::Service>& services) {
  const auto found = FetchVolumeNotices(run.client, services, false);
  if (!found.ok()) return;
  for (const VolumeNotice& notice : (*found)->notices()) {
    if (notice.kind() == VolumeNotice::LEFT_BEHIND ||
        notice.kind() == VolumeNotice::SEPARATE_COPIES) {
      PrintVolumeNotice(run, notice);
    }
  }
}

std::vector<VolumeNotice> AskForVolumeNotices(Client& client,
                                              const std::vector<const pb::Service*>& services) {
  std::vector<pb::Service> ids;
  for (const pb::Service* service : services) {
    if (MountsLocalVolume(service->spec().task())) ids.emplace_back().set_id(service->id());
  }
  const auto found = FetchVolumeNotices(client, ids, false);
  if (!found.ok()) return {};
  return {(*found)->notices().begin(), (*found)->notices().end()};
}

}  // namespace swarm::ctl
