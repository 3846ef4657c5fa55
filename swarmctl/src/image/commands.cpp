// swarmctl image: load, ls, prune, remove.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/owner_command.h"
#include "builder/old_builds.h"
#include "cli/command.h"
#include "cli/registration.h"
#include "image/archive_name.h"
#include "image/calls.h"
#include "output/listing.h"

namespace swarm::ctl {
namespace {

namespace api = ::swarmd::v1;

template <class Response>
void ShowWarnings(Invocation& run, const Response& response) {
  for (const std::string& warning : response.warnings()) run.Warn(OneLine(warning));
}

// Returns "nginx:latest" for "docker.io/library/nginx:latest".
std::string DisplayName(std::string_view name) {
  constexpr std::string_view kHub = "docker.io/";
  constexpr std::string_view kOfficial = "library/";
  if (name.empty()) return "<none>";
  if (name.starts_with(kHub)) {
    name.remove_prefix(kHub.size());
    if (name.starts_with(kOfficial) && std::ranges::count(name, '/') == 1) {
      name.remove_prefix(kOfficial.size());
    }
  }
  return OneLine(std::string(name));
}

std::string ShortId(const std::string& id) { return OneLine(id.substr(id.find(':') + 1, 12)); }

Status Load(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::string path,
                         run.OneArgument("archive missing: name a file, or - for standard input",
                                         "load takes exactly 1 argument"));
  const bool piped = path == "-";
  if (piped && isatty(STDIN_FILENO) != 0) {
    return run.Misused("standard input is a terminal: pipe an archive into the command");
  }
  OpenFile opened(piped ? nullptr : std::fopen(path.c_str(), "rbe"), std::fclose);
  if (!piped && !opened) return CannotRead(path);
  const std::string source = piped ? "standard input" : path;
  std::string name = run.flags.String("name");
  // A manager checks whether a deployer may use the image's name before it accepts the archive. So
  // a deployer must send the name first.
  if (name.empty() && !run.flags.String("credentials").empty()) {
    SWARM_RETURN_IF_ERROR(MakeSeekable(&opened, source));
    name = OnlyNameInArchive(opened.get());
  }
  SWARM_ASSIGN_OR_RETURN(const auto response,
                         LoadImages(run, opened ? opened.get() : stdin, source, name));
  ShowWarnings(run, response);
  for (const api::Image& image : response.images()) {
    run.out += "Loaded image: " + (image.name().empty() ? image.id() : DisplayName(image.name()));
    run.out += "\n";
  }
  return Status::Ok();
}

std::string NodesOf(Invocation& run, const api::Image& image) {
  constexpr int kShown = 5;
  const bool all = run.flags.Bool("no-trunc") || image.nodes_size() <= kShown;
  std::vector<std::string> names;
  for (const std::string& node : image.nodes()) {
    if (all || std::ssize(names) < kShown) names.push_back(run.client.NodeName(node));
  }
  std::ranges::sort(names, Precedes);
  const std::string more = " and " + std::to_string(image.nodes_size() - kShown) + " more";
  return names.empty() ? "none that is up" : Join(names, ",") + (all ? "" : more);
}

Status List(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(auto found, ListImages(run));
  ShowWarnings(run, found);
  if (!run.flags.Bool("all")) {
    auto& images = *found.mutable_images();
    const auto is_copy = [](const api::Image& image) { return !image.files_digest().empty(); };
    images.erase(std::remove_if(images.begin(), images.end(), is_copy), images.end());
  }
  SortByName(found.mutable_images(),
             [](const api::Image& image) { return DisplayName(image.name()); });
  if (form == Form::kIds) {
    std::set<std::string> seen;
    for (const api::Image& image : found.images()) {
      if (seen.insert(image.id()).second) run.out += image.id() + "\n";
    }
    return Status::Ok();
  }
  std::set<std::string> platforms;
  for (const api::Image& image : found.images())
    platforms.insert(image.platforms().begin(), image.platforms().end());
  ShowObjects(run, form, found.images(), ListTable(),
              {"Name",
               "ID",
               {"Created", Column::Use::kExpendable},
               "Size",
               "Source",
               "Nodes",
               {"Platforms", platforms.size() > 1 ? Column::Use::kShown : Column::Use::kField},
               {"Digest", Column::Use::kField}},
              [&run](const api::Image& image) {
                return std::vector<std::string>{
                    DisplayName(image.name()),
                    run.flags.Bool("no-trunc") ? image.id() : ShortId(image.id()),
                    image.has_created_at() ? RelativeTime(image.created_at(), run.now) : "",
                    IecBytes(image.size()),
                    image.name().empty() ? ""
                    : image.loaded()     ? "loaded"
                                         : "pulled",
                    NodesOf(run, image),
                    OneLine(base::Join(image.platforms(), ",")),
                    image.digest()};
              });
  return Status::Ok();
}

void ShowRemoved(Invocation& run, const api::RemoveImagesResponse& removed) {
  ShowWarnings(run, removed);
  // A Docker Engine reports the short form of a name that the node's store reports in full.
  std::set<std::string> shown;
  for (const std::string& name : removed.names()) {
    if (shown.insert(DisplayName(name)).second) run.out += "Untagged: " + DisplayName(name) + "\n";
  }
  for (const std::string& id : removed.ids()) run.out += "Deleted: " + OneLine(id) + "\n";
}

Status Remove(Invocation& run) {
  return run.ForEach("image name or ID missing", [&run](const std::string& image) -> Status {
    SWARM_ASSIGN_OR_RETURN(const auto removed, RemoveImage(run, image, run.flags.Bool("force")));
    ShowRemoved(run, removed);
    return Status::Ok();
  });
}

Status Prune(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("prune"));
  SWARM_ASSIGN_OR_RETURN(const auto removed, PruneImages(run, run.flags.Bool("all")));
  ShowRemoved(run, removed);
  SWARM_ASSIGN_OR_RETURN(const auto builds, RemoveAllUnusedBuilds(run));
  ShowRemoved(run, builds);
  run.out +=
      "Total reclaimed space: " + IecBytes(removed.freed_bytes() + builds.freed_bytes()) + "\n";
  return Status::Ok();
}

Command ImageCommands() {
  std::vector<FlagSpec> list_flags = ListFlags("");
  list_flags.push_back(
      {"all", 'a', FlagKind::kBool, "", "Also list the copies of projects' files"});
  return {"image",
          {},
          "",
          "Load, list and remove images",
          {},
          {{"load",
            {},
            "<file|->",
            "Load an image archive into the cluster",
            {{"name", 0, FlagKind::kString, "",
              "New name for the image, if the archive contains only one"}},
            {},
            Load,
            Completes::kFiles,
            "The archive comes from `docker save` or has the OCI layout, and may be compressed.\n"
            "Until it is removed, a loaded image takes precedence over a registry's image of the "
            "same name."},
           {"ls", {}, "", "List images and the nodes that have them", list_flags, {}, List},
           ImageOwnerCommand(),
           {"prune",
            {},
            "",
            "Remove unused images and builds from all nodes",
            {{"all", 'a', FlagKind::kBool, "",
              "Also remove loaded images and newest builds that no service needs"},
             {"force", 'f', FlagKind::kBool, "", "Accepted for Docker; the command never asks"}},
            {},
            Prune},
           {"remove",
            {"rm"},
            "<name|ID>...",
            "Remove images from all nodes",
            {{"force", 'f', FlagKind::kBool, "",
              "Remove the image even if a service uses it; running tasks are not affected"}},
            {},
            Remove,
            Completes::kImages}},
          nullptr};
}

const RegisteredCommand kImageCommands(ImageCommands);

}  // namespace
}  // namespace swarm::ctl
