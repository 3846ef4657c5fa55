#include "volumes/file_operation.h"

#include <algorithm>
#include <utility>

#include "base/encoding.h"
#include "volumes/previous_release.h"
#include "volumes/task_mounts.h"

namespace swarm::volumes {
namespace {

using ::swarmd::v1::NodeVolumeRequest;
using ::swarmd::v1::NodeVolumeResponse;
using ::swarmd::v1::VolumeReport;

VolumeReport ReportForLeader(const helper::Report& report) {
  VolumeReport out;
  out.set_pause_ms(report.pause_ms);
  out.set_changed_since(report.changed_since);
  for (const helper::Summary& summary : report.volumes) {
    VolumeReport::Summary& volume = *out.add_volumes();
    volume.set_checksum(base::FormatHex(summary.checksum, 8));
    volume.set_file_bytes(summary.file_bytes);
    volume.set_disk_bytes(summary.disk_bytes);
    volume.set_staged_bytes(summary.staged_bytes);
    volume.set_longest_path(summary.longest_path);
  }
  return out;
}

Result<helper::Operation> HelperOperationFor(const NodeVolumeRequest& request,
                                             std::vector<std::string> folders,
                                             std::size_t position) {
  using Operation = helper::Operation;
  const NodeVolumeRequest::Action action = request.action();
  const std::string& id = request.snapshot_id();
  if (action == NodeVolumeRequest::SNAPSHOT || action == NodeVolumeRequest::INDEX) {
    SWARM_RETURN_IF_ERROR(CheckVolumeName(id));
    const auto& since = request.changed_since();
    if (since.size() == (action == NodeVolumeRequest::INDEX ? std::ssize(folders) : 0)) {
      return Operation(helper::Snapshot{
          id, request.max_pause_ms(), std::move(folders), {since.begin(), since.end()}});
    }
  } else if (folders.size() == 1) {
    const helper::Source source{folders.front(), id, position};
    if (action == NodeVolumeRequest::EXPORT) return Operation(helper::Export{source});
    if (action == NodeVolumeRequest::CHECKSUM) return Operation(helper::Checksum{source});
    if (action == NodeVolumeRequest::COPIED && id.empty())
      return Operation(helper::Copied{source.folder});
    if (action == NodeVolumeRequest::PATCH && id.empty())
      return Operation(helper::Patch{source.folder});
    if (action == NodeVolumeRequest::CHANGES && !id.empty())
      return Operation(helper::Changes{source});
    if (action == NodeVolumeRequest::READ && !id.empty()) return Operation(helper::Read{source});
  } else if (folders.size() % 2 == 0) {
    if (action == NodeVolumeRequest::EXCHANGE)
      return Operation(helper::Exchange{std::move(folders), ""});
    const bool only_checks = action == NodeVolumeRequest::EXCHANGE_CHECK;
    if (action == NodeVolumeRequest::EXCHANGE_PART || only_checks)
      return Operation(helper::Exchange{std::move(folders), request.part(), only_checks});
  }
  return Status(Code::kInvalidArgument, "the request's volumes or snapshot do not fit its action");
}

}  // namespace

Result<FileOperation> FileOperationFor(const NodeVolumeRequest& request,
                                       std::vector<std::string> folders, std::size_t position) {
  // The kernel would end a path at a NUL, after the program has checked all of it.
  const auto has_nul = [](const std::string& path) { return path.contains('\0'); };
  if (has_nul(request.part()) || std::ranges::any_of(folders, has_nul))
    return Status(Code::kInvalidArgument, "a path contains a NUL byte");
  FileOperation out;
  SWARM_ASSIGN_OR_RETURN(out.operation, HelperOperationFor(request, std::move(folders), position));
  out.whole_input = request.blocks();
  out.print_report = [action = request.action(),
                      is_typed = request.reads_report()](const helper::Report& report) {
    NodeVolumeResponse response;
    *response.mutable_report() = ReportForLeader(report);
    return is_typed ? response.SerializeAsString()
                    : previous_release::LineOf(action, response.report());
  };
  return out;
}

std::optional<VolumeReport> ReportIn(NodeVolumeRequest::Action action, const std::string& output) {
  if (auto report = previous_release::ReportInLine(action, output)) return report;
  NodeVolumeResponse response;
  if (!response.ParseFromString(output) || !response.has_report()) return std::nullopt;
  return response.report();
}

}  // namespace swarm::volumes
