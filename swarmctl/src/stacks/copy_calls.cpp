#include "stacks/copy_calls.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "image/calls.h"
#include "output/words.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "volumes/encoding.h"

namespace swarm::ctl {
namespace {

// Returns the files at the paths or, without paths, the files as they were delivered.
Result<volumes::CopiedFiles> InspectCopiedVolume(Client& client,
                                                 const swarmd::v1::LocalVolume& volume,
                                                 const std::vector<std::string>& paths) {
  swarmd::v1::InspectCopiedVolumeRequest request;
  request.set_name(volume.volume().name());
  request.set_node_id(volume.node_id());
  if (!paths.empty()) request.set_paths(volumes::Encoded(paths));
  SWARM_ASSIGN_OR_RETURN(
      Answers answers,
      client.Open(swarmd::v1::LocalVolumes::kInspectCopiedVolume, std::move(request)));
  std::string output;
  for (;;) {
    SWARM_ASSIGN_OR_RETURN(const auto message, answers.Next());
    if (!message) break;
    SWARM_ASSIGN_OR_RETURN(const auto part, message->As<swarmd::v1::VolumeTransfer>());
    output += part->data();
  }
  auto files = volumes::Decoded<volumes::CopiedFiles>(output);
  if (!files) return Status(Code::kInternal, "the node's list of files is malformed");
  return *std::move(files);
}

Result<std::vector<std::string>> ConflictsInVolume(Client& client,
                                                   const swarmd::v1::LocalVolume& volume,
                                                   const volumes::CopiedFiles& project) {
  constexpr std::size_t kBytesPerCall = 200'000;
  SWARM_ASSIGN_OR_RETURN(const auto delivered, InspectCopiedVolume(client, volume, {}));
  const volumes::FileChanges changes = volumes::ChangesBetween(delivered, project);
  const std::vector<std::string> paths = volumes::PathsToCompare(changes);
  volumes::CopiedFiles present;
  for (auto next = paths.begin(); next != paths.end();) {
    const auto first = next;
    for (std::size_t bytes = 0; next != paths.end() && bytes < kBytesPerCall; ++next)
      bytes += next->size() + 2;
    SWARM_ASSIGN_OR_RETURN(auto part, InspectCopiedVolume(client, volume, {first, next}));
    std::ranges::move(part, std::back_inserter(present));
  }
  return volumes::ConflictsOf(changes, present);
}

std::string ConflictText(const PlannedDelivery& delivery, std::vector<std::string> paths) {
  constexpr std::size_t kMostShown = 5;
  const std::size_t more = paths.size() - std::min(paths.size(), kMostShown);
  paths.resize(paths.size() - more);
  for (std::string& path : paths)
    path = delivery.is_file ? delivery.path : fmt::format("{}/{}", delivery.path, path);
  return fmt::format(
      "both the project and a task have changed {}{}; make the two versions equal with `swarmctl "
      "cp`, in either direction, delete the task's files from a folder that the project replaces, "
      "or undo the change in the project",
      Join(paths, ", "), more > 0 ? fmt::format(" and {} more", more) : "");
}

bool Receives(const swarmd::v1::LocalVolume& volume, const PlannedDelivery& delivery) {
  return volume.volume().name() == delivery.volume &&
         volume.state() != swarmd::v1::LocalVolume::SET_ASIDE &&
         volume.state() != swarmd::v1::LocalVolume::MISSING;
}

}  // namespace

void CheckDeliveries(Invocation& run, const MountFacts& facts, MountReport* report) {
  for (const PlannedDelivery& delivery : report->deliveries) {
    for (const swarmd::v1::LocalVolume& volume : facts.volumes) {
      if (!Receives(volume, delivery)) continue;
      const auto conflicts = ConflictsInVolume(run.client, volume, delivery.files);
      if (conflicts.ok() && !conflicts->empty())
        report->errors.push_back(delivery.where + ConflictText(delivery, *conflicts));
      // A node that is down must not hold up a deployment that has nothing new for it. A volume
      // that no task has started with does not exist yet.
      if (conflicts.ok() || !delivery.is_new || conflicts.status().code() == Code::kNotFound ||
          volume.state() == swarmd::v1::LocalVolume::ASSUMED)
        continue;
      report->errors.push_back(
          fmt::format("{}{} has changed, and cannot be compared with the tasks' files: {}",
                      delivery.where, delivery.path, OneLine(conflicts.status().message())));
    }
  }
}

Status ConfirmDeliveries(Invocation& run, const MountFacts& facts, const MountReport& report) {
  std::vector<std::string> errors;
  for (const PlannedDelivery& delivery : report.deliveries) {
    for (const swarmd::v1::LocalVolume& volume : facts.volumes) {
      if (!Receives(volume, delivery)) continue;
      const auto conflicts = ConflictsInVolume(run.client, volume, delivery.files);
      if (conflicts.ok() && !conflicts->empty())
        errors.push_back(Escaped(delivery.where + ConflictText(delivery, *conflicts)));
      if (conflicts.ok() || !delivery.is_new || conflicts.status().code() == Code::kNotFound)
        continue;
      run.Warn(fmt::format("{}cannot confirm that {} was delivered: {}", delivery.where,
                           delivery.path, OneLine(conflicts.status().message())));
    }
  }
  if (errors.empty()) return Status::Ok();
  return {Code::kFailedPrecondition,
          "the stack is deployed, but keeps files that a task has changed meanwhile, or has open "
          "for writing:\n" +
              Join(errors, "\n")};
}

Status LoadCopies(Invocation& run, const MountReport& report) {
  for (const auto& [path, copy] : report.uploads) {
    const auto loaded = LoadImages(run, copy.archive.get(), "the packed " + path, copy.name);
    if (!loaded.ok()) return loaded.status().WithContext("cannot copy " + Escaped(path));
    for (const std::string& warning : loaded->warnings())
      run.Warn(fmt::format("{}: {}", path, warning));
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
