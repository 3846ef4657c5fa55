#include "file_series.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "lines.h"

namespace swarm::audit {
namespace {

constexpr std::string_view kExtension = ".jsonl";
constexpr std::uint64_t kFilesOfASeries = 8;

std::string PathOf(const std::string& folder, const std::string& name, std::uint64_t number) {
  return absl::StrCat(folder, "/", name, "-", absl::Dec(number, absl::kZeroPad8),
                      std::string(kExtension));
}

// Returns the numbers of the series' files, newest first.
Result<std::vector<std::uint64_t>> FileNumbers(FileSystem& files, const std::string& folder,
                                               const std::string& name) {
  std::vector<std::uint64_t> out;
  if (!files.Exists(folder)) return out;
  SWARM_ASSIGN_OR_RETURN(const auto entries, files.List(folder));
  for (const std::string& entry : entries) {
    if (!entry.starts_with(name + "-") || !entry.ends_with(kExtension)) continue;
    const std::size_t begin = name.size() + 1;
    std::uint64_t number = 0;
    if (absl::SimpleAtoi(entry.substr(begin, entry.size() - kExtension.size() - begin), &number)) {
      out.push_back(number);
    }
  }
  std::ranges::sort(out, std::greater());
  return out;
}

// Returns whether `visit` wants more.
Result<bool> VisitBackwards(File& file, Function<bool(std::string_view)>& visit) {
  constexpr std::uint64_t kPiece = 16 * kLongestLine;
  SWARM_ASSIGN_OR_RETURN(std::uint64_t end, file.Size());
  while (end > 0) {
    const std::uint64_t begin = end - std::min(end, kPiece);
    SWARM_ASSIGN_OR_RETURN(const std::string piece, file.Read(begin, end - begin));
    // Text after the last newline is still being written, or is damaged.
    std::string_view rest = std::string_view(piece).substr(0, piece.rfind('\n') + 1);
    while (!rest.empty()) {
      const std::size_t start = rest.substr(0, rest.size() - 1).rfind('\n') + 1;
      if (start == 0 && begin > 0) break;  // the line may begin before this piece
      if (!visit(rest.substr(start, rest.size() - 1 - start))) return false;
      rest = rest.substr(0, start);
    }
    end = begin + (rest.size() < end - begin ? rest.size() : 0);
  }
  return true;
}

// Calls `visit` with each line, including its newline. Damaged text without newlines is passed in
// pieces.
Status VisitForwards(File& file, Function<Status(std::string_view)> visit) {
  for (std::uint64_t offset = 0;;) {
    SWARM_ASSIGN_OR_RETURN(const std::string piece, file.Read(offset, 16 * kLongestLine));
    if (piece.empty()) return Status::Ok();
    std::string_view rest = piece;
    if (const std::size_t last = rest.rfind('\n'); last != std::string_view::npos) {
      rest = rest.substr(0, last + 1);
    }
    offset += rest.size();
    while (!rest.empty()) {
      const std::size_t size = std::min(rest.find('\n'), rest.size() - 1) + 1;
      SWARM_RETURN_IF_ERROR(visit(rest.substr(0, size)));
      rest.remove_prefix(size);
    }
  }
}

std::uint64_t SumOf(const BytesByCaller& all) {
  std::uint64_t sum = 0;
  for (const auto& [caller, bytes] : all) sum += bytes;
  return sum;
}

}  // namespace

FileSeries::FileSeries(FileSystem& files, std::string folder, std::string name,
                       std::uint64_t max_bytes)
    : files_(files),
      folder_(std::move(folder)),
      name_(std::move(name)),
      max_bytes_(max_bytes),
      file_bytes_(std::max<std::uint64_t>(max_bytes / kFilesOfASeries, kLongestLine)) {}

Status FileSeries::OpenNewest() {
  SWARM_RETURN_IF_ERROR(files_.CreateDirectory(folder_, 0700));
  SWARM_ASSIGN_OR_RETURN(const auto numbers, FileNumbers(files_, folder_, name_));
  return BeginFile(numbers.empty() ? 1 : numbers.front());
}

// Frees enough space that the series stays within its size even when the file `number` is full.
Status FileSeries::MakeRoomBefore(std::uint64_t number) {
  SWARM_ASSIGN_OR_RETURN(auto numbers, FileNumbers(files_, folder_, name_));
  std::erase_if(numbers, [number](std::uint64_t other) { return other >= number; });
  std::ranges::reverse(numbers);
  std::map<std::uint64_t, std::uint64_t> sizes;
  std::uint64_t total = file_bytes_;
  for (const std::uint64_t older : numbers) {
    SWARM_ASSIGN_OR_RETURN(const auto file, files_.Open(PathOf(folder_, name_, older), {}));
    SWARM_ASSIGN_OR_RETURN(sizes[older], file->Size());
    total += sizes[older];
  }
  std::erase_if(counted_, [&sizes](const auto& entry) {
    return !sizes.contains(entry.first) || sizes.at(entry.first) != SumOf(entry.second);
  });
  if (total <= max_bytes_) return Status::Ok();

  std::vector<BytesByCaller> contents;
  for (const std::uint64_t older : numbers) {
    if (!counted_.contains(older)) {
      SWARM_ASSIGN_OR_RETURN(const auto file, files_.Open(PathOf(folder_, name_, older), {}));
      SWARM_RETURN_IF_ERROR(VisitForwards(*file, [&held = counted_[older]](std::string_view line) {
        held[ShareOfLine(line)] += line.size();
        return Status::Ok();
      }));
    }
    contents.push_back(counted_[older]);
  }
  const auto plan = PlanRemoval(contents, max_bytes_ - std::min(max_bytes_, file_bytes_));
  // Remove whole files first, because rewriting the other files needs free disk space.
  for (std::size_t i = 0; i < plan.size(); ++i) {
    if (plan[i] != contents[i]) continue;
    SWARM_RETURN_IF_ERROR(files_.Remove(PathOf(folder_, name_, numbers[i])));
  }
  for (std::size_t i = 0; i < plan.size(); ++i) {
    if (plan[i].empty() || plan[i] == contents[i]) continue;
    Status removed = RemoveLines(numbers[i], plan[i]);
    if (removed.cause() == Cause::kDiskFull) {
      // The disk has no space to rewrite the file. Remove the oldest file, or the log would accept
      // no more records.
      SWARM_ASSIGN_OR_RETURN(const auto left, FileNumbers(files_, folder_, name_));
      if (left.empty() || left.back() >= number) return removed;
      SWARM_RETURN_IF_ERROR(files_.Remove(PathOf(folder_, name_, left.back())));
      return MakeRoomBefore(number);
    }
    SWARM_RETURN_IF_ERROR(removed);
  }
  return Status::Ok();
}

// The file is replaced as a whole, so a search or a crash finds either its old or its new content.
Status FileSeries::RemoveLines(std::uint64_t number, BytesByCaller removed) {
  const std::string path = PathOf(folder_, name_, number);
  const std::string temporary = absl::StrCat(folder_, "/", name_, ".tmp");
  const auto replace = [&]() -> Status {
    SWARM_ASSIGN_OR_RETURN(const auto from, files_.Open(path, {}));
    SWARM_ASSIGN_OR_RETURN(const auto to, files_.Open(temporary, {OpenMode::kCreate, 0600, false}));
    SWARM_RETURN_IF_ERROR(to->Truncate(0));
    std::string kept;
    std::uint64_t size = 0;
    const auto flush = [&] {
      const std::uint64_t offset = std::exchange(size, size + kept.size());
      return to->Write(offset, std::exchange(kept, {}));
    };
    SWARM_RETURN_IF_ERROR(VisitForwards(*from, [&](std::string_view line) {
      std::uint64_t& left = removed[ShareOfLine(line)];
      if (left == 0) kept.append(line);
      left -= std::min<std::uint64_t>(left, line.size());
      return kept.size() < 16 * kLongestLine ? Status::Ok() : flush();
    }));
    SWARM_RETURN_IF_ERROR(flush());
    SWARM_RETURN_IF_ERROR(to->Sync());
    return files_.Rename(temporary, path);
  };
  Status status = replace();
  if (!status.ok()) (void)files_.Remove(temporary);
  return status;
}

Status FileSeries::BeginFile(std::uint64_t number) {
  file_.reset();
  SWARM_RETURN_IF_ERROR(MakeRoomBefore(number));
  SWARM_ASSIGN_OR_RETURN(
      auto file, files_.Open(PathOf(folder_, name_, number), {OpenMode::kCreate, 0600, false}));
  SWARM_ASSIGN_OR_RETURN(size_, file->Size());
  if (size_ > 0) {
    // A crash may have left half a line, so end that line before appending the next.
    SWARM_ASSIGN_OR_RETURN(const std::string last, file->Read(size_ - 1, 1));
    if (last != "\n") SWARM_RETURN_IF_ERROR(file->Write(size_++, "\n"));
  }
  file_ = std::move(file);
  number_ = number;
  return Status::Ok();
}

Status FileSeries::Append(std::string_view* lines) {
  // An operator may have removed the file, and writes to it would then be lost unnoticed.
  if (!file_ || !files_.Exists(PathOf(folder_, name_, number_))) {
    SWARM_RETURN_IF_ERROR(OpenNewest());
  }
  while (!lines->empty()) {
    const std::string_view fitting = lines->substr(0, file_bytes_ - std::min(size_, file_bytes_));
    const std::string_view whole = fitting.substr(0, fitting.rfind('\n') + 1);
    if (whole.empty() && size_ == 0) return {Code::kInternal, "a line is longer than a file"};
    if (whole.empty()) {
      SWARM_RETURN_IF_ERROR(BeginFile(number_ + 1));
      continue;
    }
    if (Status written = file_->Write(size_, whole); !written.ok()) {
      (void)file_->Truncate(size_);
      file_.reset();
      return written;
    }
    size_ += whole.size();
    lines->remove_prefix(whole.size());
  }
  return Status::Ok();
}

Status FileSeries::Sync() {
  if (!file_) return Status::Ok();
  SWARM_RETURN_IF_ERROR(file_->Sync());
  return files_.SyncDirectory(folder_);
}

Status ReadBackwards(FileSystem& files, const std::string& folder, const std::string& name,
                     Function<bool(std::string_view line)> visit) {
  SWARM_ASSIGN_OR_RETURN(const auto numbers, FileNumbers(files, folder, name));
  for (const std::uint64_t number : numbers) {
    const auto file = files.Open(PathOf(folder, name, number), {});
    if (file.status().code() == Code::kNotFound) continue;  // it has just been removed
    SWARM_RETURN_IF_ERROR(file.status());
    SWARM_ASSIGN_OR_RETURN(const bool more, VisitBackwards(**file, visit));
    if (!more) break;
  }
  return Status::Ok();
}

}  // namespace swarm::audit
