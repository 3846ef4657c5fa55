#include "dns_records.h"

#include <absl/strings/str_replace.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include "base/child_process.h"
#include "base/status_text.h"
#include "base/strings.h"
#include "site_map.h"

namespace swarm::gateway {
namespace {

// The hint recommends pipx, because the distributions' lexicon is too old for some providers' APIs.
// It names folders, because pipx's default folders are private to root and lexicon does not run as
// root.
constexpr const char* kInstallLexicon =
    "`apt install pipx` and `PIPX_HOME=/opt/pipx PIPX_BIN_DIR=/usr/local/bin pipx install "
    "'dns-lexicon[full]'` on every manager";

std::string SearchPath() {
  const char* path = std::getenv("PATH");
  return path != nullptr ? path : "/usr/local/bin:/usr/bin:/bin";
}

Status CheckInstalled() {
  for (const std::string& folder : base::SplitNonEmpty(SearchPath(), ":")) {
    if (std::error_code error; std::filesystem::exists(folder + "/lexicon", error))
      return Status::Ok();
  }
  return {Code::kFailedPrecondition,
          std::string("lexicon is not installed on the leader: run ") + kInstallLexicon};
}

base::SpawnOptions LexiconWith(const api::StoredGatewaySettings& account) {
  base::SpawnOptions options{.command = {"setpriv", "--no-new-privs"},
                             .environment = {"PATH=" + SearchPath(), "HOME=/nonexistent"},
                             .search_path = true,
                             .own_process_group = true};
  // Run as user 65533, which Debian assigns to no account. If lexicon ran as `nobody`, other
  // processes of that user could read the credentials.
  if (geteuid() == 0)
    options.command.insert(options.command.end(),
                           {"--reuid=65533", "--regid=65533", "--clear-groups"});
  // Change to /, because lexicon reads configuration files from its working directory.
  options.command.insert(options.command.end(), {"env", "--chdir=/", "timeout", "120", "lexicon"});
  for (const char* name : {"https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"}) {
    if (const char* value = std::getenv(name))
      options.environment.push_back(std::string(name) + "=" + value);
  }
  const std::string prefix = "LEXICON_" + base::ToUpper(account.settings().dns_provider()) + "_";
  for (const auto& [name, value] : account.credentials().dns())
    options.environment.push_back(
        base::Join({name.starts_with("LEXICON_") ? name : prefix + name, value}, "="));
  return options;
}

struct LexiconOutcome {
  bool succeeded = false;
  std::string last_line;
};

Result<LexiconOutcome> RunLexicon(const AcmeSession& session,
                                  const std::vector<std::string>& arguments) {
  const base::Fd output = base::MemoryFile();
  base::SpawnOptions options = LexiconWith(session.account());
  options.command.insert(options.command.end(), arguments.begin(), arguments.end());
  options.descriptors = {base::kDevNull, output.get(), output.get()};
  base::ChildProcess child = base::Spawn(std::move(options));
  if (!child)
    return Status(Code::kUnavailable,
                  "the leader cannot start lexicon through util-linux's setpriv");
  while (!child.HasEnded() && session.Sleep(std::chrono::milliseconds(50)).ok()) {
  }
  const std::optional<int> status = child.Wait(std::chrono::milliseconds(0));
  const auto lines = base::SplitNonEmpty(base::ReadMemoryFile(output, 100'000), "\n");
  std::string last = lines.empty() ? "no output" : lines.back();
  return LexiconOutcome{status == 0, std::move(last)};
}

}  // namespace

Status CheckDnsSettings(const api::EnableAuthorityRequest& request) {
  const std::string& provider = request.dns_provider();
  if (request.credentials().ByteSizeLong() > 20'000 || request.dns_wait_seconds() > 600)
    return {Code::kInvalidArgument,
            "the credentials must not exceed 20,000 bytes, and --dns-wait must be at most 10m"};
  if (provider.size() > 64 || provider.starts_with('-') || !IsPlainWord(provider))
    return {Code::kInvalidArgument, "--dns takes a provider that `lexicon --help` lists"};
  if (!std::ranges::all_of(request.credentials().dns(),
                           [](const auto& option) { return IsPlainWord(option.first); }))
    return {Code::kInvalidArgument,
            "the file of --dns-credentials must contain lines such as AUTH_TOKEN=VALUE"};
  return provider.empty() ? Status() : CheckInstalled();
}

Status ChangeChallengeRecord(const AcmeSession& session, const std::string& action,
                             const std::string& domain, const std::string& value) {
  SWARM_RETURN_IF_ERROR(CheckInstalled());
  SWARM_ASSIGN_OR_RETURN(
      LexiconOutcome changed,
      RunLexicon(session, {session.account().settings().dns_provider(), action, domain, "TXT",
                           "--name=_acme-challenge." + domain + ".", "--content=" + value}));
  if (changed.succeeded && base::Trim(changed.last_line) != "False") return Status::Ok();
  for (const auto& [name, secret] : session.account().credentials().dns())
    absl::StrReplaceAll({{secret, "***"}, {http::Escape(secret), "***"}}, &changed.last_line);
  SWARM_ASSIGN_OR_RETURN(const LexiconOutcome version, RunLexicon(session, {"--version"}));
  return {Code::kUnavailable,
          "the DNS record was not written: check --dns and --dns-credentials (" +
              base::StatusText(changed.last_line, 300) + "). The leader has " +
              (version.succeeded ? base::StatusText(version.last_line, 40) : "a broken lexicon") +
              ". If the provider needs a newer version, run " + kInstallLexicon};
}

}  // namespace swarm::gateway
