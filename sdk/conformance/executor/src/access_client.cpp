#include "conformance/access_client.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <thread>
#include <utility>

namespace swarm::conformance {
namespace {

constexpr std::size_t kTarBlock = 512;

std::size_t InBlocks(std::size_t size) { return (size + kTarBlock - 1) / kTarBlock * kTarBlock; }

std::string TarHeader(const TarEntry& entry) {
  std::string out(kTarBlock, '\0');
  const auto number = [&](std::size_t at, int digits, std::size_t value) {
    std::snprintf(&out[at], 12, "%0*zo", digits, value);
  };
  entry.name.copy(out.data(), 100);
  number(100, 7, entry.mode);
  number(108, 7, entry.owner);
  number(116, 7, entry.owner);
  number(124, 11, entry.type == '0' ? entry.data.size() : 0);
  number(136, 11, 1'000'000'000);
  out.replace(148, 8, 8, ' ');
  out[156] = entry.type;
  if (entry.type != '0') entry.data.copy(&out[157], 100);
  out.replace(257, 5, "ustar").replace(263, 2, "00");
  std::size_t sum = 0;
  for (const unsigned char c : out) sum += c;
  number(148, 6, sum);
  return out;
}

}  // namespace

std::string MakeTar(const std::vector<TarEntry>& entries) {
  std::string out;
  for (const TarEntry& entry : entries) {
    out += TarHeader(entry);
    if (entry.type == '0') out += entry.data;
    out.resize(InBlocks(out.size()));
  }
  return out.append(2 * kTarBlock, '\0');
}

std::map<std::string, TarEntry> ReadTar(const std::string& archive) {
  std::map<std::string, TarEntry> out;
  for (std::size_t at = 0; at + kTarBlock <= archive.size() && archive[at] != '\0';) {
    const auto text = [&](std::size_t field, std::size_t size) {
      const std::string padded = archive.substr(at + field, size);
      return padded.substr(0, padded.find('\0'));
    };
    const auto number = [&](std::size_t field, std::size_t size) {
      return static_cast<unsigned>(std::strtoul(text(field, size).c_str(), nullptr, 8));
    };
    const std::size_t size = number(124, 12);
    TarEntry entry{text(0, 100), archive[at + 156], text(157, 100), number(100, 8) & 07777,
                   number(108, 8)};
    if (entry.type == '0') entry.data = archive.substr(at + kTarBlock, size);
    at += kTarBlock + InBlocks(size);
    if (entry.name.starts_with("./")) entry.name.erase(0, 1);
    entry.name.erase(0, entry.name.find_first_not_of('/'));
    if (entry.name.ends_with('/')) entry.name.pop_back();
    // Skip the other types, which are headers that describe the next entry.
    if (entry.type >= '0' && entry.type <= '7') out[entry.name] = entry;
  }
  return out;
}

bool AskUntil(const std::function<bool()>& condition) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return true;
}

template <class T, class Begin>
T AccessClient::Await(Begin begin) {
  const auto result = std::make_shared<std::optional<T>>();
  begin([&rig = rig_, result](T value) { rig.Note([&] { result->emplace(std::move(value)); }); });
  const auto came = [&] { return result->has_value(); };
  if (rig_.Until(came) || rig_.Until(came)) return std::move(**result);
  ADD_FAILURE() << "a callback did not come";
  return Status(Code::kDeadlineExceeded, "the callback did not come");
}

template <class T, class Interface, class Begin>
T AccessClient::Ask(Begin begin) {
  auto* offered = dynamic_cast<Interface*>(&controller_);
  if (offered == nullptr) return Status(Code::kUnimplemented, "the controller lacks the interface");
  return Await<T>([&](Function<void(T)> done) { begin(*offered, std::move(done)); });
}

AccessClient::Opened AccessClient::Exec(ExecOptions options) {
  return Ask<Opened, TaskExec>(
      [&](TaskExec& task, StreamOpened done) { task.Exec(std::move(options), std::move(done)); });
}

AccessClient::Opened AccessClient::ReadFiles(const std::string& path) {
  return Ask<Opened, TaskFiles>(
      [&](TaskFiles& task, StreamOpened done) { task.ReadFiles(path, std::move(done)); });
}

AccessClient::Opened AccessClient::WriteFiles(const std::string& folder) {
  return Ask<Opened, TaskFiles>(
      [&](TaskFiles& task, StreamOpened done) { task.WriteFiles(folder, std::move(done)); });
}

AccessClient::Opened AccessClient::ConnectPort(std::uint16_t port) {
  return Ask<Opened, TaskPorts>(
      [&](TaskPorts& task, StreamOpened done) { task.ConnectPort(port, std::move(done)); });
}

Result<PathInfo> AccessClient::StatPath(const std::string& path) {
  return Ask<Result<PathInfo>, TaskFiles>(
      [&](TaskFiles& task, auto done) { task.StatPath(path, std::move(done)); });
}

Result<TaskUsage> AccessClient::Usage() {
  return Ask<Result<TaskUsage>, UsageSource>(
      [](UsageSource& task, auto done) { task.Usage(std::move(done)); });
}

Result<StreamChunk> AccessClient::Read(TaskStream& stream) {
  auto chunk = Await<Result<StreamChunk>>([&](auto done) { stream.Read(std::move(done)); });
  if (chunk.ok()) {
    EXPECT_EQ(chunk->end, chunk->data.empty());
    EXPECT_LE(chunk->data.size(), StreamChunk::kMaxBytes);
  }
  return chunk;
}

Status AccessClient::Write(TaskStream& stream, std::string_view data) {
  for (std::size_t at = 0; at < data.size(); at += StreamChunk::kMaxBytes) {
    SWARM_RETURN_IF_ERROR(Await<Status>([&](auto done) {
      stream.Write(std::string(data.substr(at, StreamChunk::kMaxBytes)), std::move(done));
    }));
  }
  return Status::Ok();
}

std::string AccessClient::ReadUntil(TaskStream& stream, std::string_view text) {
  std::string out;
  while (out.find(text) == std::string::npos) {
    const Result<StreamChunk> chunk = Read(stream);
    if (!chunk.ok() || chunk->end) break;
    out += chunk->data;
  }
  return out;
}

StreamOutcome AccessClient::Complete(const Opened& stream, const std::string& input) {
  StreamOutcome out;
  out.status = stream.status();
  if (!stream.ok()) return out;
  const std::jthread writer([&] {
    // Ignore a write error: the reader below gets the reason.
    (void)Write(**stream, input);
    (*stream)->CloseWrite();
  });
  while (out.status.ok() && out.exit_code < 0) {
    const Result<StreamChunk> chunk = Read(**stream);
    out.status = chunk.status();
    if (!chunk.ok()) break;
    (chunk->standard_error ? out.errors : out.output) += chunk->data;
    if (chunk->end) out.exit_code = chunk->exit_code;
  }
  return out;
}

StreamOutcome AccessClient::Shell(const std::string& script, ExecOptions options) {
  options.command = {"sh", "-c", script};
  return Complete(Exec(std::move(options)));
}

}  // namespace swarm::conformance
