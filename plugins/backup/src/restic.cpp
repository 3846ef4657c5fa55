#include "restic.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <algorithm>
#include <csignal>
#include <cstring>
#include <filesystem>
#include "backup/storage_variables.h"
#include "base/bundled.h"
#include "base/child_process.h"
#include "base/encoding.h"
#include "base/json.h"
#include "base/oom_score.h"
#include "base/strings.h"
#include "kit/text.h"
#include "program_protocol.h"

namespace swarm::backup {
namespace {

using swarmd::v1::RepositoryAccess;

// This script runs restic, with a background shell that guards restic against incomplete input. The
// shell keeps the input pipe (descriptor 4) open until swarmd writes a line to descriptor 3. If
// swarmd closes descriptor 3 or dies, the shell stops restic: first with SIGINT, so that restic
// removes its lock.
constexpr const char* kResticScript = R"(
{ read -r _ && exec 4>&- && read -r _; kill -INT $$; sleep 5; kill -KILL 0; } <&3 >/dev/null 2>&1 &
exec "$0" "$@" 3<&- 4>&-)";

// Returns "user@host" for "sftp:user@host:/path", and "ssh://user@host:22" for
// "sftp://user@host:22//path".
std::string SshDestination(const std::string& address) {
  if (address.starts_with("sftp://")) return "ssh://" + base::Split(address.substr(7), '/').front();
  return base::Split(address.substr(5), ':').front();
}

std::string PasswordIn(const std::string& address) {
  const std::size_t colon = address.find(':', address.find("//"));
  const std::size_t at = address.rfind('@');
  return at == std::string::npos || colon > at ? "" : address.substr(colon + 1, at - colon - 1);
}

void ReplaceAll(std::string& text, const std::string& old, const std::string& by) {
  for (std::size_t at = 0; !old.empty() && (at = text.find(old, at)) != std::string::npos;
       at += by.size())
    text.replace(at, old.size(), by);
}

// Returns whether restic has retried its first request, for the repository's configuration, three
// times. restic 0.17 and later would go on for 15 minutes, even with a wrong credential or host
// name.
bool CannotOpenRepository(const std::string& error_output) {
  return std::ranges::count_if(base::Split(error_output, '\n'), [](const std::string& line) {
           return line.contains("<config/") && line.contains("retrying after");
         }) >= 3;
}

Status ProgramError(const std::string& error_output) {
  const std::size_t start = std::min(error_output.rfind(kProgramError), error_output.size());
  const std::string line = base::Split(error_output.substr(start), '\n').front();
  const std::string text = line.substr(std::min(line.size(), kProgramError.size()));
  return {Code::kUnknown, kit::PrintableLine(text, 600)};
}

class ResticProcess {
 public:
  ResticProcess(const Restic& restic, const ResticCommand& command)
      : restic_(restic), command_(command) {}
  ResticProcess(const ResticProcess&) = delete;
  ResticProcess& operator=(const ResticProcess&) = delete;
  ~ResticProcess() {
    control_.Reset();
    if (process_) Reap(std::chrono::seconds(3));
  }

  Status Run() {
    SWARM_RETURN_IF_ERROR(Start());
    const Sink write = [this](std::string_view data) { return Pump(data, false); };
    Status given = command_.input ? command_.input(write) : Status();
    while (command_.answer && given.ok() && output_) {
      given = Pump({}, true);
      if (given.ok() && output_) given = command_.answer(std::exchange(request_, ""), write);
    }
    // Return an input error only while restic runs. Once it has exited, its own error is more
    // useful.
    if (output_) SWARM_RETURN_IF_ERROR(given);
    if (given.ok()) (void)base::WriteAll(control_.get(), "\n");
    input_.Reset();
    SWARM_RETURN_IF_ERROR(Pump({}, true));
    const int status = Reap(std::chrono::minutes(1));
    if (status == 0) return given;
    if (WIFEXITED(status) && WEXITSTATUS(status) == 127) {
      return {Code::kFailedPrecondition,
              "restic is not installed on this manager\nhint: install it on all managers: apt-get "
              "install restic"};
    }
    if (WIFSIGNALED(status))
      return {Code::kUnknown, "restic was killed, perhaps for lack of memory"};
    const auto failure = static_cast<Failure>(WEXITSTATUS(status));
    if (failure == Failure::kNoFuse)
      return {Code::kFailedPrecondition, "FUSE is not available on the leader",
              Cause::kNeedsArchive};
    if (failure == Failure::kFileIsGone)
      return {Code::kAborted, "a file has changed before it was read"};
    if (failure == Failure::kOther) return ProgramError(LastErrors());
    return ResticError(restic_.access, LastErrors());
  }

 private:
  std::string LastErrors() const {
    struct stat info{};
    fstat(errors_.get(), &info);
    std::string text(std::min<std::size_t>(static_cast<std::size_t>(info.st_size), 65'536), '\0');
    return pread(errors_.get(), text.data(), text.size(), info.st_size - std::ssize(text)) > 0
               ? text
               : "";
  }

  // Returns a path to `content` in memory, so that it reaches no disk. The path uses this process's
  // PID, because ssh closes the descriptors that it inherits.
  std::string AsFile(const std::string& content) {
    const base::Fd& file = files_.emplace_back(base::MemoryFile(content));
    fchmod(file.get(), 0600);
    return "/proc/" + std::to_string(getpid()) + "/fd/" + std::to_string(file.get());
  }

  std::vector<std::string> CommandLine() {
    const RepositoryAccess& access = restic_.access;
    std::vector<std::string> words = {"/bin/sh", "-c", kResticScript, base::BundledProgram("nice")};
    if (!command_.through_program.empty()) words.push_back(restic_.program);
    words.insert(words.end(), command_.through_program.begin(), command_.through_program.end());
    words.insert(words.end(), {base::BundledProgram("restic"), "--quiet",
                               "--cache-dir=" + restic_.cache_folder});
    if (!access.ca_certificate().empty())
      words.push_back("--cacert=" + AsFile(access.ca_certificate()));
    if (access.address().starts_with("sftp:")) {
      std::string ssh = "ssh -oBatchMode=yes -oConnectTimeout=20 -oServerAliveInterval=20";
      if (!access.ssh_key().empty()) ssh += " -oIdentitiesOnly=yes -i " + AsFile(access.ssh_key());
      if (!access.ssh_known_hosts().empty())
        ssh += " -oUserKnownHostsFile=" + AsFile(access.ssh_known_hosts());
      words.push_back("--option=sftp.command=" + ssh + " -s -- " +
                      SshDestination(access.address()) + " sftp");
    }
    words.insert(words.end(), command_.arguments.begin(), command_.arguments.end());
    return words;
  }

  std::vector<std::string> Variables() const {
    std::vector<std::string> all = {
        "RESTIC_REPOSITORY=" + restic_.access.address(), "RESTIC_PASSWORD=" + restic_.access.key(),
        "TMPDIR=" + restic_.cache_folder, "GOGC=20", "SSL_CERT_FILE=" + base::CaBundleFile()};
    all.insert(all.end(), command_.variables.begin(), command_.variables.end());
    for (const auto& [name, value] : restic_.access.environment())
      all.push_back(base::Join({name, value}, "="));
    for (const char* name : {"PATH", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy",
                             "https_proxy", "no_proxy"}) {
      if (const char* value = std::getenv(name)) all.push_back(base::Join({name, value}, "="));
    }
    return all;
  }

  Status Start() {
    std::error_code reported_by_restic;
    std::filesystem::create_directory(restic_.cache_folder, reported_by_restic);
    const auto connect = [](base::Fd& reader, base::Fd& writer) {
      if (!base::MakePipe(reader, writer)) return false;
      fcntl(reader.get(), F_SETPIPE_SZ, 1 << 20);
      return true;
    };
    base::Fd its_input;
    base::Fd its_output;
    base::Fd its_control;
    if (errors_ && connect(its_input, input_) && connect(output_, its_output) &&
        connect(its_control, control_)) {
      fcntl(input_.get(), F_SETFL, O_NONBLOCK);
      process_ = base::Spawn({.command = CommandLine(),
                              .environment = Variables(),
                              .descriptors = {its_input.get(), its_output.get(), errors_.get(),
                                              its_control.get(), input_.get()},
                              .own_process_group = true});
      // restic can take gigabytes, and must not make the kernel kill the database that it saves.
      base::UnprotectFromOomKiller(process_.pid());
    }
    return process_ ? Status()
                    : Status(Code::kResourceExhausted,
                             std::string("cannot run restic: ") + std::strerror(errno));
  }

  Status TakeOutput(std::string_view data) {
    if (!command_.answer) return command_.output ? command_.output(data) : Status();
    line_ += data;
    for (std::size_t end = 0; (end = line_.find('\n')) != std::string::npos;
         line_.erase(0, end + 1)) {
      if (line_.front() == kBlockRequest) {
        request_ = base::DecodeBase64(std::string_view(line_).substr(1, end)).value_or("");
      } else if (end > 0) {
        SWARM_RETURN_IF_ERROR(command_.output(std::string_view(line_).substr(0, end + 1)));
      }
    }
    return Status::Ok();
  }

  Status CheckProgress(Duration idle) const {
    const std::string error_output = LastErrors();
    if (CannotOpenRepository(error_output)) return ResticError(restic_.access, error_output);
    if (idle <= command_.idle_timeout) return Status::Ok();
    return {Code::kUnknown, "the repository has not answered for " +
                                std::to_string(idle / std::chrono::seconds(1)) + " s" +
                                (error_output.empty()
                                     ? ""
                                     : ": " + ResticError(restic_.access, error_output).message())};
  }

  // Forwards restic's output until restic has read `data`. With `to_end`, continues until the
  // output ends or a request arrives.
  Status Pump(std::string_view data, bool to_end) {
    constexpr std::chrono::milliseconds kTick(100);
    for (Duration idle{}; output_ && ((to_end && request_.empty()) || !data.empty());) {
      SWARM_RETURN_IF_ERROR(restic_.check_may_continue());
      pollfd events[] = {{output_.get(), POLLIN, 0},
                         {data.empty() ? -1 : input_.get(), POLLOUT, 0}};
      idle = poll(events, 2, static_cast<int>(kTick.count())) > 0 ? Duration() : idle + kTick;
      if (idle > Duration()) SWARM_RETURN_IF_ERROR(CheckProgress(idle));
      if (events[1].revents != 0) {
        const ssize_t size = write(input_.get(), data.data(), data.size());
        if (size > 0) data.remove_prefix(static_cast<std::size_t>(size));
        if (size < 0 && errno == EPIPE) input_.Reset();
      }
      if (events[0].revents == 0) continue;
      const ssize_t size = read(output_.get(), buffer_.data(), buffer_.size());
      if (size <= 0) output_.Reset();
      if (size > 0)
        SWARM_RETURN_IF_ERROR(TakeOutput({buffer_.data(), static_cast<std::size_t>(size)}));
    }
    return data.empty() ? Status() : Status(Code::kUnknown, "restic has not read all of its input");
  }

  int Reap(std::chrono::milliseconds timeout) {
    process_.AwaitEnd(timeout);
    process_.Signal(SIGKILL);
    return process_.Wait();
  }

  const Restic& restic_;
  const ResticCommand& command_;
  base::ChildProcess process_;
  base::Fd input_;
  base::Fd output_;
  base::Fd control_;
  const base::Fd errors_ = base::MemoryFile();
  std::vector<base::Fd> files_;
  std::string line_;     // the output of swarm-backup since its last newline
  std::string request_;  // empty unless swarm-backup waits for an answer
  std::string buffer_ = std::string(std::size_t{128} * 1024, '\0');
};

}  // namespace

Status Restic::Run(const ResticCommand& command) const {
  return ResticProcess(*this, command).Run();
}

Status CheckAccess(const RepositoryAccess& access) {
  const auto bad = [](const std::string& why) { return Status(Code::kInvalidArgument, why); };
  const std::string& address = access.address();
  if (!address.starts_with('/') && !address.starts_with("s3:") &&
      !address.starts_with("rest:http") && !address.starts_with("sftp:")) {
    return bad(
        "a repository's address must be s3:https://HOST/BUCKET, rest:https://HOST/PATH, "
        "sftp:USER@HOST:PATH or the absolute path of a folder");
  }
  if (access.ByteSizeLong() > std::size_t{100} * 1024)
    return bad("a repository's address, key and credentials must not exceed 100 KiB");
  if (access.key().empty() || access.key().contains('\0'))
    return bad("the key must be text\nhint: name its file with --key-file");
  if (address.starts_with("sftp:") &&
      (!PasswordIn(address).empty() ||
       SshDestination(address).find_first_of(" \t\n\"'\\,") != std::string::npos))
    return bad(
        "an SFTP address may contain only a user, a host, a port and a path"
        "\nhint: log in with --ssh-key");
  for (const auto& [name, value] : access.environment()) {
    if (std::ranges::count(kStorageVariables, name) == 0)
      return bad("restic gets only these variables: " + base::Join(kStorageVariables, ", "));
  }
  // Without these credentials, restic would query a cloud's metadata service.
  const auto has = [&](const char* name) {
    return access.environment().contains(name) && !access.environment().at(name).empty();
  };
  if (address.starts_with("s3:") && !(has("AWS_ACCESS_KEY_ID") && has("AWS_SECRET_ACCESS_KEY")))
    return bad(
        "S3 needs credentials\nhint: export AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY for this "
        "command; sudo passes them on with "
        "--preserve-env=AWS_ACCESS_KEY_ID,AWS_SECRET_ACCESS_KEY");
  return Status::Ok();
}

std::string WithoutPassword(const std::string& address) {
  std::string out = address;
  ReplaceAll(out, ":" + PasswordIn(address) + "@", ":***@");
  return out;
}

Status ResticError(const RepositoryAccess& access, std::string error_output) {
  const auto has = [&error_output](const char* text) { return error_output.contains(text); };
  if (has("wrong password"))
    return {Code::kUnauthenticated,
            "the key does not open the repository"
            "\nhint: give the repository's key file with --key-file",
            Cause::kWrongKey};
  const bool locked = has("is already locked");
  // AWS says of a wrong key ID that it "does not exist in our records".
  const bool refused = has("Access Key") || has("access key") || has("signature") ||
                       has("Access Denied") || has("401 Unauthorized") || has("(401)") ||
                       has("token has expired");
  const bool absent = has("Is there a repository") && !has("Access Key") && !has("access key") &&
                      (has("not exist") || has("no such file") || has("404"));
  const bool untrusted = has("unknown authority");
  const bool full =
      has("no space left") || has("Insufficient Storage") || has("quota") || has("SSH_FX_FAILURE");
  // If ssh exits at once, restic may lose ssh's message and report only "file already closed".
  const bool ssh =
      has("Host key verification") || has("file already closed") || has("Permission denied (");
  ReplaceAll(error_output, PasswordIn(access.address()), "***");
  for (const auto& [name, value] : access.environment()) {
    if (name != "AWS_DEFAULT_REGION") ReplaceAll(error_output, value, "***");
  }
  std::vector<std::string> lines = base::SplitNonEmpty(
      error_output.substr(0, error_output.find("Is there a repository")), "\r\n");
  // With --json, restic 0.18 wraps its errors.
  for (std::string& line : lines) {
    if (!line.starts_with("{\"message_type\"")) continue;
    nlohmann::json wrapped = base::ParseJson(line.ends_with('}') ? line : line + "\"}");
    if (wrapped.is_object() && wrapped["error"].is_object())
      wrapped = nlohmann::json(wrapped["error"]);
    if (wrapped.is_object() && wrapped["message"].is_string())
      line = wrapped["message"].get<std::string>();
  }
  // Keep only the first line, which has the cause, and the line with the outcome.
  std::erase_if(
      lines, [](const std::string& line) { return line.starts_with('\t') || !line.contains(' '); });
  if (lines.size() > 1 && lines.back().contains("retrying after"))
    lines = {lines.back().substr(lines.back().find(": ", lines.back().find("retrying after")) + 2)};
  if (lines.size() > 2) lines = {lines.front(), locked ? lines[1] : lines.back()};
  const std::string text = "restic: " + kit::PrintableLine(base::Join(lines, "; "), 600);
  if (locked)
    return {Code::kAborted,
            text +
                "\nhint: a lock expires after 30 minutes. If no restic process is using the "
                "repository, run `swarmctl backup unlock`",
            Cause::kLocked};
  if (absent) return {Code::kNotFound, "there is no repository at its address: " + text};
  if (untrusted)
    return {Code::kUnknown, text + "\nhint: name the certificate of the server's CA with --cacert"};
  if (refused) return {Code::kUnknown, text + "\nhint: check the storage's credentials"};
  if (ssh)
    return {Code::kUnknown, text +
                                "\nhint: give a private key with --ssh-key, and the server's key "
                                "with --ssh-known-hosts"};
  return {
      Code::kUnknown,
      text + (full ? "\nhint: free some space in the repository's storage, and on the leader's disk"
                   : "")};
}

}  // namespace swarm::backup
