#include "storage/local_volumes.h"

#include <algorithm>
#include <utility>

#include "manager/resolve.h"
#include "model/mount.h"
#include "output/words.h"
#include "swarmd/v1/local_volumes.calls.h"

namespace swarm::ctl {

Result<ListLocalVolumesResponse> ListLocalVolumes(Client& client,
                                                  const ListLocalVolumesRequest& request) {
  SWARM_ASSIGN_OR_RETURN(Answers parts, client.Open(swarmd::v1::LocalVolumes::kListLocalVolumes,
                                                    ListLocalVolumesRequest(request)));
  for (ListLocalVolumesResponse all;;) {
    const Answers::Message message = parts.Next();
    if (!message.ok()) return message.status();
    if (!*message) return all;
    SWARM_ASSIGN_OR_RETURN(const auto part, (*message)->As<ListLocalVolumesResponse>());
    all.MergeFrom(*part);
  }
}

Result<std::string> NodeOfCopy(Invocation& run, const std::string& flag) {
  const std::string text = run.flags.String(flag);
  if (text.empty()) return text;
  const Result<pb::Node> node = FindNode(run.client, text);
  // Leave a hostname for the leader to resolve, because a new machine may have a removed machine's
  // hostname.
  if (node.ok()) return node->description().hostname() == text ? text : node->id();
  if (node.status().code() == Code::kNotFound) return text;
  return node.status();
}

Result<std::string> NodeForNewCopy(Invocation& run, const std::string& flag) {
  if (!run.flags.Given(flag)) return std::string();
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run.client, run.flags.String(flag)));
  return node.id();
}

FlagSpec VolumeNodeFlag(std::string help, std::string name) {
  FlagSpec flag{std::move(name), 0, FlagKind::kString, "", std::move(help)};
  flag.completes = Completes::kNodes;
  return flag;
}

const std::string& HostOfCopy(const LocalVolume& copy) {
  return copy.hostname().empty() ? copy.node_id() : copy.hostname();
}

bool MountsLocalVolume(const pb::TaskSpec& task) {
  return std::ranges::any_of(model::MountsOf(task.container()), [](const model::Mount& mount) {
    return mount.Is(model::Mount::Kind::kVolume) && mount.HoldsDataOnNode();
  });
}

void NameDataLeft(Invocation& run, const std::string& sentence,
                  const std::vector<LocalVolume>& copies) {
  constexpr std::size_t kMostNamed = 20;
  if (copies.empty()) return;
  run.err += Escaped(sentence) + "\n";
  for (std::size_t i = 0; i < std::min(copies.size(), kMostNamed); ++i) {
    const LocalVolume& copy = copies[i];
    const NodeVolume& volume = copy.volume();
    std::string line = "  " + volume.name();
    if (!HostOfCopy(copy).empty()) {
      line += " on " + HostOfCopy(copy);
    } else if (!volume.path().empty() && volume.path() != volume.name()) {
      line += " in " + volume.path();
    }
    if (volume.has_size()) line += ", " + IecBytes(volume.size().disk_bytes());
    if (!copy.services().empty()) {
      line += ", used by " + Join(copy.services(), ", ");
    }
    run.err += Escaped(line) + "\n";
  }
  if (copies.size() > kMostNamed) {
    run.err += "  and " + std::to_string(copies.size() - kMostNamed) + " more\n";
  }
}

}  // namespace swarm::ctl
