// The calls from backup jobs to nodes and tasks. Threading: [blocking].
#pragma once

#include "job.h"
#include "swarmd/v1/task_streams.pb.h"

namespace swarm::backup {

using NodeRequest = api::NodeVolumeRequest;

NodeRequest RequestAbout(const api::LocalVolume& copy, NodeRequest::Action action,
                         const std::string& snapshot_id = "");
std::shared_ptr<ClientStream> OpenAtNode(Job& job, const NodeRequest& request);
// Passes the output of a node or of a command to `sink`. Fails unless the output is complete and
// the command has succeeded. Error texts hide the secret values of `task`, in which the command
// runs.
Status ReadOutput(Job& job, ClientStream& stream, const Sink& sink,
                  Duration timeout = std::chrono::hours(2), const Task* task = nullptr);
// Returns nullopt if the node does not answer soon.
std::optional<api::FolderProbe> ProbeFolder(Job& job, const api::LocalVolume& folder);
// These two set the checksum and the sizes of `out`.
void TakeSummary(const api::VolumeReport::Summary& summary, Backup* out);
Status Checksum(Job& job, const api::LocalVolume& copy, const std::string& snapshot_id,
                Backup* out);
// Runs a command with the shell of the service's task on that node.
Status RunInTask(Job& job, const pb::Service& service, const std::string& node_id,
                 const std::string& command, const Sink& sink, Duration timeout);

}  // namespace swarm::backup
