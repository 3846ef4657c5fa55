#include "stacks/project_marks.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <vector>

#include "base/strings.h"
#include "cli/programs.h"
#include "registry/reference.h"

namespace swarm::ctl {
namespace {

namespace fs = std::filesystem;

std::string Mark(const std::string& kind, const std::string& source, const fs::path& path) {
  constexpr std::size_t kDigits = 12;
  const std::string digest = registry::DigestOf(source + "\n" + path.string());
  return kind + "=" + digest.substr(digest.size() - kDigits);
}

// Cloned machines may share either their ID or their name.
std::string MachineIdentity() {
  std::array<char, 256> host{};
  (void)gethostname(host.data(), host.size() - 1);
  std::string id;
  std::ifstream("/etc/machine-id") >> id;
  return id + " " + host.data();
}

// Returns the last line that git prints, or "" if it fails.
std::string AskGit(Invocation& run, const fs::path& repository, std::vector<std::string> words) {
  words.insert(words.begin(), {"git", "-C", repository.string()});
  const ProgramOutput answer =
      CaptureProgram(run, {.command = std::move(words), .timeout = std::chrono::seconds(5)});
  const auto lines = base::SplitNonEmpty(answer.out, "\n");
  return answer.status.ok() && !lines.empty() ? lines.back() : "";
}

bool IsOfFolder(const std::string& mark) { return mark.starts_with("folder="); }

}  // namespace

std::string ProjectMarks(Invocation& run, const std::string& folder) {
  std::error_code error;
  const fs::path path = fs::weakly_canonical(folder, error);
  std::string marks = Mark("folder", MachineIdentity(), error ? fs::path(folder) : path);
  fs::path top = path;
  while (top.has_relative_path() && !fs::exists(top / ".git", error)) top = top.parent_path();
  if (!top.has_relative_path() || !run.environment.runs_programs) return marks;
  const fs::path inside = path.lexically_relative(top);
  // A shallow clone lacks the first commit, but has the origin.
  const std::string root = AskGit(run, top, {"rev-list", "--max-parents=0", "HEAD"});
  if (!root.empty()) marks += "," + Mark("root", root, inside);
  const std::string origin = AskGit(run, top, {"config", "--get", "remote.origin.url"});
  if (!origin.empty()) marks += "," + Mark("origin", RepositoryName(origin), inside);
  return marks;
}

bool AreOfSameProject(std::string_view marks, std::string_view other) {
  std::vector<std::string> own = base::SplitNonEmpty(marks, ",");
  const std::vector<std::string> others = base::SplitNonEmpty(other, ",");
  if (!std::ranges::all_of(own, IsOfFolder) && !std::ranges::all_of(others, IsOfFolder))
    std::erase_if(own, IsOfFolder);
  return std::ranges::find_first_of(own, others) != own.end();
}

bool AreOfSameCheckout(std::string_view marks, std::string_view other) {
  // The folder's mark comes first.
  return marks.substr(0, marks.find(',')) == other.substr(0, other.find(',')) &&
         AreOfSameProject(marks, other);
}

std::string RepositoryName(std::string_view url) {
  const std::size_t scheme = url.find("://");
  if (scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  if (const std::size_t login = url.substr(0, url.find('/')).rfind('@');
      login != std::string_view::npos)
    url.remove_prefix(login + 1);
  if (url.ends_with('/')) url.remove_suffix(1);
  if (url.ends_with(".git")) url.remove_suffix(4);
  const std::size_t host_end = std::min(url.find_first_of(":/"), url.size());
  // After a scheme, a colon begins the port. Without one, it begins the path.
  const std::size_t path = scheme == std::string_view::npos ? host_end : url.find('/');
  return base::ToLower(std::string(url.substr(0, host_end)) + "/" +
                       std::string(path < url.size() ? url.substr(path + 1) : ""));
}

}  // namespace swarm::ctl
