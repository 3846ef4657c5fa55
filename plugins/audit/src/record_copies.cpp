#include "record_copies.h"

#include <algorithm>
#include <cctype>
#include <deque>

namespace swarm::audit {
namespace {

constexpr const char* kCopiedSeries = "changes";
constexpr std::size_t kLargestCopyAnswer = std::size_t{2} << 20;
constexpr std::size_t kMostCopies = 100;
constexpr Duration kCopyTtl = std::chrono::days(365);

std::string LastLineIn(const api::CopyRecordsRequest& request, const std::string& node_id) {
  const auto found = request.last_lines().find(node_id);
  return found == request.last_lines().end() ? "" : found->second;
}

// Returns the first batch of lines after the newest line for which `is_known` is true.
Result<std::string> LinesAfter(FileSystem& files, const std::string& folder,
                               Function<bool(std::string_view)> is_known) {
  std::deque<std::string> lines;
  std::size_t bytes = 0;
  SWARM_RETURN_IF_ERROR(ReadBackwards(files, folder, kCopiedSeries, [&](std::string_view line) {
    if (!IsWholeLine(line)) return true;
    if (is_known(line)) return false;
    for (bytes += lines.emplace_front(line).size(); bytes > kLargestCopyAnswer; lines.pop_back())
      bytes -= lines.back().size();
    return true;
  }));
  std::string out;
  for (const std::string& line : lines) out.append(line).append("\n");
  return out;
}

// Returns the next lines after the line `last`. That line is found by its text, because a clock can
// be set back. Its time is used only if that line was removed to free space, or if the asking
// manager has newer lines than `folder`.
Result<std::string> MissingLines(FileSystem& files, const std::string& folder,
                                 const std::string& last) {
  bool found = false;
  auto lines =
      LinesAfter(files, folder, [&](std::string_view line) { return found = line == last; });
  if (found || last.empty()) return lines;
  return LinesAfter(files, folder, [time = TimeOfLine(last)](std::string_view line) {
    return TimeOfLine(line) <= time;
  });
}

}  // namespace

RecordCopies::RecordCopies(FileSystem& files, const Clock& clock, Options options)
    : files_(files), clock_(clock), options_(std::move(options)) {
  const auto names = files_.List(FolderOf(""));
  if (!names.ok()) return;
  for (const std::string& node_id : *names) {
    if (HasExpired(Open(node_id)) && files_.RemoveAll(FolderOf(node_id)).ok())
      copies_.erase(node_id);
  }
}

// The path includes the cluster's ID: the folder stays when its node leaves, and the next cluster
// must not get these records.
std::string RecordCopies::FolderOf(const std::string& node_id) const {
  return options_.folder + "/copies/" + options_.cluster_id +
         (node_id.empty() ? "" : "/" + node_id);
}

RecordCopies::Copy& RecordCopies::Open(const std::string& node_id) {
  if (copies_.contains(node_id)) return copies_.at(node_id);
  Copy copy{{files_, FolderOf(node_id), kCopiedSeries, options_.max_bytes}, ""};
  (void)ReadBackwards(files_, FolderOf(node_id), kCopiedSeries, [&copy](std::string_view line) {
    if (IsWholeLine(line)) copy.last_line = line;
    return copy.last_line.empty();
  });
  return copies_.emplace(node_id, std::move(copy)).first->second;
}

bool RecordCopies::HasExpired(const Copy& copy) const {
  return !copy.last_line.empty() && TimeOfLine(copy.last_line) < clock_.Now() - kCopyTtl;
}

api::CopyRecordsRequest RecordCopies::Request() const {
  api::CopyRecordsRequest out;
  for (const auto& [node_id, copy] : copies_) (*out.mutable_last_lines())[node_id] = copy.last_line;
  return out;
}

Result<api::CopyRecordsResponse> RecordCopies::Answer(
    const api::CopyRecordsRequest& request) const {
  api::CopyRecordsResponse out;
  out.set_node_id(options_.node_id);
  SWARM_ASSIGN_OR_RETURN(*out.mutable_lines(), MissingLines(files_, options_.folder,
                                                            LastLineIn(request, options_.node_id)));
  for (const auto& [node_id, copy] : copies_) {
    const std::string last = LastLineIn(request, node_id);
    if (!out.lines().empty() || last == copy.last_line || HasExpired(copy) ||
        std::ranges::count(request.skipped(), node_id) > 0)
      continue;
    out.set_node_id(node_id);
    SWARM_ASSIGN_OR_RETURN(*out.mutable_lines(), MissingLines(files_, FolderOf(node_id), last));
  }
  return out;
}

Status RecordCopies::Add(const api::CopyRecordsRequest& request,
                         const api::CopyRecordsResponse& answer) {
  const std::string& node_id = answer.node_id();
  if (answer.lines().empty()) return Status::Ok();
  if (node_id.empty() ||
      !std::ranges::all_of(node_id,
                           [](unsigned char c) { return std::isalnum(c) != 0 || c == '-'; }) ||
      !answer.lines().ends_with('\n'))
    return {Code::kInvalidArgument, "its answer is malformed"};
  if (copies_.size() >= kMostCopies && !copies_.contains(node_id))
    return {Code::kResourceExhausted,
            "this manager already keeps copies of the audit logs of 100 managers; on each manager, "
            "remove old copies from " +
                FolderOf("") + " and restart it"};
  Copy& copy = Open(node_id);
  if (copy.last_line != LastLineIn(request, node_id)) return Status::Ok();
  std::string_view rest = answer.lines();
  Status status = copy.files.Append(&rest);
  if (rest.size() < answer.lines().size()) {
    const std::string_view written(answer.lines().data(), answer.lines().size() - rest.size() - 1);
    copy.last_line = written.substr(written.rfind('\n') + 1);
  }
  return status;
}

Result<RecordCopies::Found> RecordCopies::Search(const api::ListRecordsRequest& request,
                                                 const std::set<std::string>& skipped) const {
  Found out;
  if (request.refused()) return out;
  const LineFilter filter(request);
  for (const auto& [node_id, copy] : copies_) {
    if (skipped.contains(node_id)) continue;
    SWARM_RETURN_IF_ERROR(ReadBackwards(files_, FolderOf(node_id), kCopiedSeries,
                                        [&, &records = out[node_id]](std::string_view line) {
                                          if (auto record = filter.Read(line))
                                            records.push_back(*std::move(record));
                                          return records.size() < request.limit();
                                        }));
  }
  return out;
}

}  // namespace swarm::audit
