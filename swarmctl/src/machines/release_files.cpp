#include "machines/release_files.h"

#include <absl/strings/str_cat.h>
#include <cstring>
#include <filesystem>
#include <utility>
#include "cli/errors.h"
#include "cli/programs.h"
#include "output/meter.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

std::string NumbersOf(const std::string& release) {
  return release.substr(0, release.find_first_not_of("0123456789."));
}

// Returns the first two numbers of a version: (0, 5) for "0.5.1".
std::pair<std::uint64_t, std::uint64_t> SeriesOf(const std::string& release) {
  const std::vector<std::string> parts = Split(NumbersOf(release) + "..", '.');
  const auto major = ParseUint(parts[0], 10, 32);
  const auto minor = ParseUint(parts[1], 10, 32);
  return {major.ok() ? *major : 0, minor.ok() ? *minor : 0};
}

// Considers all package kinds and CPUs together, so that all nodes get the same version.
Result<std::string> HighestVersionIn(const std::filesystem::path& folder) {
  std::string highest;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = at->path().filename();
    const bool archive = name.starts_with("swarmd-") && name.ends_with(".tar.gz");
    if (!archive && !(name.starts_with("swarmd_") && name.ends_with(".deb"))) continue;
    const std::string version = NumbersOf(name.substr(std::strlen("swarmd-")));
    if (!version.ends_with('.') && IsEarlierRelease(highest, version)) highest = version;
  }
  if (!error) return highest.empty() ? SWARM_VERSION : highest;
  return Bad("cannot read the folder " + folder.string() + ": " + ToLower(error.message()) +
             "\nhint: --packages must name the folder that contains the release's files");
}

}  // namespace

FlagSpec ReleaseFolderFlag() {
  return {
      .name = "packages",
      .default_text = "",
      .help =
          "Folder with the archives or Debian packages to install (default: the current folder)",
      .completes = Completes::kFiles};
}

bool IsEarlierRelease(const std::string& release, const std::string& than) {
  const auto numbers = [](const std::string& text) {
    return text.substr(0, text.find_first_not_of("0123456789.-"));
  };
  return strverscmp(numbers(release).c_str(), numbers(than).c_str()) < 0;
}

Status CheckIsNextRelease(const std::string& release, const std::string& target) {
  const auto [major, minor] = SeriesOf(release);
  // The version alone does not tell which release is the last of its major version.
  if (SeriesOf(target) <= std::pair(major, minor + 1) ||
      SeriesOf(target) == std::pair(major + 1, std::uint64_t{0}))
    return Status::Ok();
  return {Code::kFailedPrecondition,
          absl::StrCat("it has swarmd ", NumbersOf(release),
                       ", but a running cluster can be upgraded to ", NumbersOf(target),
                       " only from the release before it\n"
                       "hint: upgrade one release at a time, each with its own swarmctl and "
                       "archive, beginning with ",
                       major, ".", minor + 1)};
}

std::filesystem::path ReleaseFolder::Path() const {
  std::error_code reported_by_listing;
  return run_.flags.Given("packages")
             ? std::filesystem::absolute(run_.flags.String("packages"), reported_by_listing)
             : std::filesystem::current_path(reported_by_listing);
}

Result<std::string> ReleaseFolder::Version() const { return HighestVersionIn(Path()); }

Result<ReleaseFiles> ReleaseFolder::Find(const std::string& architecture, bool packages) {
  std::error_code error;
  const std::filesystem::path folder = Path();
  SWARM_ASSIGN_OR_RETURN(const std::string version, Version());
  ReleaseFiles files{packages, version, {}};
  if (packages) {
    for (const char* name : {"swarmctl_", "swarmd_", "swarmd-dev_"})
      files.paths.push_back(folder / absl::StrCat(name, version, "_", architecture, ".deb"));
    // swarmd-dev is optional: only the machines of plugin authors need it.
    if (!std::filesystem::exists(files.paths.back(), error)) files.paths.pop_back();
  } else {
    files.paths.push_back(folder /
                          absl::StrCat("swarmd-", version, "-linux-", architecture, ".tar.gz"));
  }
  for (const std::string& path : files.paths) {
    if (!std::filesystem::is_regular_file(path, error)) {
      return Bad(
          "it needs " + path +
          ", which is missing\nhint: download that file or build it with tools/build-release, or "
          "name its folder with --packages");
    }
  }
  if (!packages) {
    SWARM_ASSIGN_OR_RETURN(files.release, ReleaseOfArchive(files.paths[0]));
  }
  return files;
}

Result<std::string> ReleaseFolder::ReleaseOfArchive(const std::string& path) {
  std::string& release = releases_[path];
  if (!release.empty()) return release;
  Meter meter(run_, std::filesystem::path(path).filename());
  const ProgramOutput listed =
      CaptureProgram(run_, {.command = {"tar", "-tzf", path},
                            .while_running = [&meter] { meter.Text("checking the archive"); }});
  if (listed.err.empty()) SWARM_RETURN_IF_ERROR(listed.status);
  const std::string top = listed.out.substr(0, listed.out.find('/'));
  if (!listed.status.ok() || !top.starts_with("swarmd-")) {
    return Bad(Trim(path + " is damaged, or is not a swarmd archive\n" + Trim(listed.err)) +
               "\nhint: download it again, and compare it with SHA256SUMS");
  }
  release = top.substr(std::strlen("swarmd-"));
  return release;
}

}  // namespace swarm::ctl
