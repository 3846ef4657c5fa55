#include "machines/remote_machine.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include "base/fd.h"
#include "base/host_port.h"
#include "cli/credentials.h"
#include "cli/errors.h"
#include "image/calls.h"
#include "output/meter.h"
#include "output/words.h"
#include "pki/certificate.h"

namespace swarm::ctl {
namespace {

constexpr const char* kRemoteScript =
#include "remote_script.inc"
    ;
// The remote command's output is printed between these marks, so a missing mark means a failed
// connection rather than a failed command. Login scripts may print text before the first mark.
constexpr std::string_view kBeginMark = "swarmctl-begins\n";
constexpr std::string_view kEndMark = "swarmctl-ends-with-";

std::string QuotedForSh(const std::string& word) {
  return "'" + absl::StrReplaceAll(word, {{"'", R"('\'')"}}) + "'";
}

std::map<std::string, std::string> FactLines(const std::string& text) {
  std::map<std::string, std::string> values;
  for (const std::string& line : Split(text, '\n')) {
    const std::size_t equals = line.find('=');
    if (equals != std::string::npos) values[line.substr(0, equals)] = line.substr(equals + 1);
  }
  return values;
}

// What the user waits for during a function of remote.sh. Empty for those that take no time.
std::string_view ActivityOfCall(std::string_view function) {
  static const std::map<std::string_view, std::string_view> kActivities = {
      {"await_ready", "waiting until the node is ready"},
      {"install_release", "installing"},
      {"join_cluster", "joining the cluster"},
      {"start", "starting swarmd"},
      {"uninstall_node", "uninstalling"}};
  const auto found = kActivities.find(function);
  return found == kActivities.end() ? std::string_view() : found->second;
}

}  // namespace

Result<RemoteMachine> RemoteMachine::Open(Invocation& run, const std::string& address,
                                          std::string* password) {
  auto ssh = ParseSshAddress(address, false);
  if (!ssh.ok() || address.find('/', kSshScheme.size()) < address.size() - 1)
    return Bad(address + " is not a valid machine address\nhint: write ssh://[USER@]HOST[:PORT]");
  if (!run.environment.runs_programs) return Bad("ssh cannot be run here");
  RemoteMachine machine(run, address, *std::move(ssh));
  SWARM_RETURN_IF_ERROR(machine.BecomeRoot(password));
  SWARM_RETURN_IF_ERROR(machine.ReadFacts());
  return machine;
}

void RemoteMachine::Say(const std::string& text) const {
  run_->out += Escaped(host() + ": " + text) + "\n";
  run_->Flush();
}

Status RemoteMachine::Error(const std::string& text) const {
  return {Code::kFailedPrecondition, address_ + ": " + text};
}

Result<std::string> RemoteMachine::Ssh(const std::string& command, Program program) const {
  std::vector<std::string> options = sharing_.Options();
  options.emplace_back("-oClearAllForwardings=yes");
  program.command =
      SshCommand(ssh_, options,
                 absl::StrCat("sh -c 'echo ", Trim(std::string(kBeginMark)), "; (", command,
                              ") 2>&1; echo ", std::string(kEndMark), "$?'"));
  program.max_output = std::size_t{256} << 20;  // it may print a plugin's file
  const ProgramOutput done = CaptureProgram(*run_, program);
  if (done.status.code() == Code::kNotFound)
    return Bad("ssh is not installed\nhint: install the package openssh-client");
  if (done.status.code() == Code::kDeadlineExceeded) return done.status.WithContext(address_);
  const std::size_t begin = done.out.find(kBeginMark);
  const std::size_t end = done.out.rfind(kEndMark);
  if (begin == std::string::npos || end == std::string::npos) {
    const std::string output = Trim(absl::StrReplaceAll(done.err, {{"\r", ""}}) +
                                    (begin == std::string::npos ? done.out : ""));
    return Status(Code::kAborted,
                  absl::StrCat(address_, ": ", output.empty() ? done.status.message() : output,
                               "\nhint: ", SshHint(ssh_), ", and run this command again"));
  }
  std::string output = Trim(done.out.substr(0, end).substr(begin + kBeginMark.size()));
  const std::string code = Trim(done.out.substr(end + kEndMark.size()));
  if (code.starts_with('0')) return output;
  // Drop the warnings, which would hide the cause of the failure.
  std::vector<std::string> lines = Split(output, '\n');
  std::erase_if(lines, [](const std::string& line) { return line.starts_with("Warning: "); });
  output = absl::StrReplaceAll(Join(lines, "\n"), {{"Error: ", ""}});
  return Error(output.empty() ? "a command on the machine exited with code " + code : output);
}

Status RemoteMachine::BecomeRoot(std::string* password) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string output,
      Ssh("echo uid=$(id -u); echo user=$(id -un); echo sudo=$(command -v sudo); "
          "[ $(id -u) = 0 ] || echo free=$(LC_ALL=C sudo -n -k sh -c \"echo yes\" 2>&1 | "
          "tail -n 1)",
          {}));
  auto login = FactLines(output);
  if (login["uid"] == "0") return {};
  user_ = login["user"];
  if (login["sudo"].empty())
    return Error("the user " + user_ +
                 " is not root, and there is no sudo\nhint: log in as root, with ssh://root@HOST");
  root_shell_ = "sudo -n sh";
  if (login["free"] == "yes") return {};
  if (login["free"].find("must have a tty") != std::string::npos) {
    return Error(
        "sudo requires a terminal there, which swarmctl cannot give it\n"
        "hint: add the line `Defaults:" +
        user_ + " !requiretty` with `visudo`, or log in as root");
  }
  // With -k, sudo always consumes the password line, so the shell never sees it.
  root_shell_ = R"(sudo -S -k -p "" sh)";
  const auto attempt = [&] {
    password_line_ = *password + "\n";
    return Ssh(root_shell_ + " -c true", {.command = {}, .input = password_line_}).status();
  };
  if (!password->empty() && attempt().ok()) return {};
  const std::string prompt = "Password for sudo at " + ssh_.destination + ": ";
  SWARM_ASSIGN_OR_RETURN(*password, ReadSecret(*run_, prompt.c_str()));
  *password = password->substr(0, password->find('\n'));
  Status status = password->empty() ? Error("sudo needs a password") : attempt();
  if (status.code() != Code::kFailedPrecondition) return status;
  return {status.code(), status.message() + "\nhint: the user " + user_ +
                             " must be allowed to use sudo. Type the password at a terminal, or "
                             "give it on standard input"};
}

// The braces keep the shell from running a script that has arrived only in part.
Result<std::string> RemoteMachine::Call(const std::vector<std::string>& call) const {
  const std::string_view activity = ActivityOfCall(call.front());
  Meter meter(*run_, host());
  const auto show = [&, began = run_->environment.steady()] {
    const auto seconds = (run_->environment.steady() - began) / std::chrono::seconds(1);
    if (!activity.empty()) meter.Text(fmt::format("{} ({} s)", activity, seconds));
  };
  std::string script = password_line_ + "{\n" + kRemoteScript;
  for (const std::string& word : call) script += QuotedForSh(word) + " ";
  return Ssh(root_shell_,
             {.command = {}, .input = script + "\n} < /dev/null\n", .while_running = show});
}

Status RemoteMachine::Run(const std::vector<std::string>& call) {
  SWARM_ASSIGN_OR_RETURN(const std::string output, Call(call));
  for (const std::string& line : Split(output, '\n')) {
    if (!line.empty() && shown_lines_.insert(line).second) Say(line);
  }
  return {};
}

Status RemoteMachine::ReadFacts() {
  using Kind = MachineFacts::Kind;
  SWARM_ASSIGN_OR_RETURN(const std::string output, Call({"facts", kUploadFolder}));
  auto values = FactLines(output);
  facts_ = {};
  if (values["system"] == "Linux x86_64") facts_.architecture = "amd64";
  if (values["system"] == "Linux aarch64") facts_.architecture = "arm64";
  if (facts_.architecture.empty())
    return Error("it runs " + values["system"] +
                 ", but swarmd needs a 64-bit Linux on amd64 or arm64");
  if (values["kind"] == "archive") facts_.kind = Kind::kArchive;
  if (values["kind"] == "packages") facts_.kind = Kind::kPackages;
  if (values["kind"] == "other") facts_.kind = Kind::kOther;
  facts_.release = values["release"];
  facts_.runs_release = values.contains("runs");
  facts_.stop_ends_tasks = values["on_stop"] == "leave";
  facts_.has_options = values.contains("options");
  facts_.in_docker_swarm = values.contains("docker_swarm");
  facts_.hostname = values["hostname"];
  facts_.firewall = values["firewall"];
  for (const std::string& text : Split(values["addresses"], ' ')) {
    if (const auto address = base::IpAddress::Parse(text)) facts_.addresses.push_back(*address);
  }
  const std::size_t pem = output.find("-----BEGIN");
  if (pem == std::string::npos) return {};
  const auto chain = pki::ParseCertificates(output.substr(pem) + "\n");
  if (!chain.ok()) return Error("its node's certificate is damaged: " + chain.status().message());
  facts_.node_id = chain->front().subject().common_name;
  facts_.cluster_id = chain->front().subject().organization;
  return {};
}

Result<ReleaseFiles> RemoteMachine::FilesIn(ReleaseFolder& folder) const {
  if (facts_.kind == MachineFacts::Kind::kOther)
    return Error(
        "its swarmd was not installed from the archive or the Debian packages, so upgrade it by "
        "hand");
  auto files = folder.Find(facts_.architecture, facts_.kind == MachineFacts::Kind::kPackages);
  if (!files.ok()) return Error(files.status().message());
  return files;
}

Status RemoteMachine::Upload(const ReleaseFiles& files) {
  std::string prepare =
      absl::StrCat("rm -rf ", kUploadFolder, " && mkdir -m 700 ", kUploadFolder, " && ");
  for (const std::string& path : files.paths) {
    const std::string name = std::filesystem::path(path).filename();
    const base::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) return CannotRead(path);
    std::error_code error;
    const std::uint64_t size = std::filesystem::file_size(path, error);
    if (error) return Bad("cannot read " + path + ": " + error.message());
    Say(fmt::format("Sending {} ({})", name, IecBytes(size)));
    Meter meter(*run_, host());
    const auto show = [&] {
      meter.Bytes(static_cast<std::uint64_t>(std::max<off_t>(lseek(file.get(), 0, SEEK_CUR), 0)),
                  size);
    };
    SWARM_RETURN_IF_ERROR(Ssh(absl::StrCat(std::exchange(prepare, ""), "cat > ", kUploadFolder, "/",
                                           name, " || { rm -rf ", kUploadFolder, "; false; }"),
                              {.command = {}, .input_file = file.get(), .while_running = show})
                              .status());
  }
  return {};
}

Status RemoteMachine::Upload(const std::map<std::string, std::string>& contents) {
  std::string prepare =
      absl::StrCat("rm -rf ", kUploadFolder, " && mkdir -m 700 ", kUploadFolder, " && ");
  for (const auto& [name, bytes] : contents) {
    const std::string command =
        absl::StrCat(std::exchange(prepare, ""), "cat > ", kUploadFolder, "/", name);
    SWARM_RETURN_IF_ERROR(Ssh(command, {.command = {}, .input = bytes}).status());
  }
  return {};
}

std::string RemoteMachine::UnixTimeText() const {
  return std::to_string(
      std::chrono::floor<std::chrono::seconds>(run_->environment.now().time_since_epoch()).count());
}

Status RemoteMachine::Install(const ReleaseFiles& files, const std::string& unlock_key) {
  return Run({"install_release", files.packages ? "packages" : "archive", kUploadFolder,
              UnixTimeText(), unlock_key});
}

Status RemoteMachine::Start() { return Run({"start", UnixTimeText()}); }

Status RemoteMachine::AllowUser() {
  if (user_.empty()) return {};
  SWARM_RETURN_IF_ERROR(Run({"allow", user_}));
  // An ssh session keeps the groups that it started with, so a new group needs a new login.
  SWARM_ASSIGN_OR_RETURN(const std::string groups, Ssh("id -Gn", {}));
  if (std::ranges::count(Split(groups, ' '), "swarmd") == 0) sharing_.Detach();
  return {};
}

PortProbe RemoteMachine::Probe(const std::string& address) const {
  const auto target = base::HostPort::Split(address);
  const auto output = Call({"probe", target.host, target.port});
  auto values = FactLines(output.ok() ? *output : "");
  return {values.contains("closed"), values["from"]};
}

}  // namespace swarm::ctl
