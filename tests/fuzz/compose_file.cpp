#include "clients.h"
#include "compose/project.h"
#include "convert/stack.h"
#include "stacks/live_mounts.h"
#include "swarm/check.h"
#include "volumes/copied_files.h"
#include "volumes/encoding.h"

namespace swarm::fuzz {

void ProjectMounts(std::string_view input) {
  (void)ctl::IsSourceReplaced(input, input, "/home/a b/conf", "/c");
  const auto files = volumes::Decoded<volumes::CopiedFiles>(input);
  if (!files) return;
  SWARM_CHECK(volumes::Decoded<volumes::CopiedFiles>(volumes::Encoded(*files)) == files,
              "a list that was written means the same");
  const volumes::FileChanges changes = volumes::ChangesBetween({}, *files);
  (void)volumes::PathsToCompare(changes);
  SWARM_CHECK(volumes::ConflictsOf(changes, *files).empty(), "equal files do not conflict");
}

std::vector<std::string> ProjectMountsSeeds() {
  return {
      "1 0 8:1 / / rw\n2 1 8:2 /@home /home rw - btrfs /dev/sda2 rw\n"
      "8 7 8:2 /@home/a\\040b/conf//deleted /c rw\n",
      volumes::Encoded(volumes::CopiedFiles{
          {"d", S_IFDIR | 0755, ""}, {"d/f", S_IFREG | 0644, "ab"}, {"l", S_IFLNK, "d/f"}})};
}

void ComposeFile(std::string_view input) {
  using namespace ctl::compose;
  Sources sources;
  sources.files = {"compose.yaml"};
  sources.name = "fuzz";
  sources.environment = [](const std::string& name) -> std::optional<std::string> {
    return name.size() % 2 == 0 ? std::optional<std::string>("value") : std::nullopt;
  };
  // Every file that is read (include, variables, secret) has the input as its content. A Compose
  // file is seldom also a valid .env, so only inputs that begin with # are used as .env.
  int files = 0;
  sources.read = [&](const std::string& path) -> Result<std::string> {
    const bool absent = path.ends_with(".env") && !input.starts_with('#');
    if (absent || ++files > 30) return Status(Code::kNotFound, "no such file");
    return std::string(input);
  };
  const auto project = ReadProject(sources);
  if (!project.ok()) return;
  (void)ctl::convert::ToStack(*project, sources).ok();
  (void)ToYaml(project->root);
}

}  // namespace swarm::fuzz
