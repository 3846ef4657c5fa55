// swarmctl compose images.
#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "base/json.h"
#include "compose_commands/container_facts.h"
#include "compose_commands/group.h"
#include "compose_commands/list_format.h"
#include "compose_commands/selection.h"
#include "image/calls.h"
#include "output/table.h"
#include "registry/reference.h"

namespace swarm::ctl {
namespace {

constexpr std::size_t kShortImageId = 12;

// Returns a text such as "4.26MB".
std::string DecimalBytes(std::uint64_t bytes) {
  constexpr std::array kUnits = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};
  auto size = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; size >= 999.5; ++unit) size /= 1000;
  return fmt::format("{:.3g}{}", size, kUnits[unit]);
}

std::string DigitsOfId(const std::string& id) { return id.substr(id.find(':') + 1); }

nlohmann::json ImageFields(const ComposeContainer& container, const swarmd::v1::Image& image) {
  const auto name = registry::ParseReference(WrittenImage(container));
  return {{"ID", image.id()},
          {"ContainerName", container.name},
          {"Repository", name.ok() ? name->FamiliarName() : ""},
          {"Tag", name.ok() ? name->tag : ""},
          {"Platform", image.defaults().platform()},
          {"Size", image.size()},
          {"Created", image.has_created_at() ? nlohmann::json(AbsoluteTime(image.created_at()))
                                             : nlohmann::json()},
          {"LastTagTime",
           image.has_named_at() ? AbsoluteTime(image.named_at()) : "0001-01-01T00:00:00Z"}};
}

std::vector<std::string> ImageCells(const nlohmann::json& fields, const swarmd::v1::Image& image,
                                    WallTime now) {
  const auto name = [&fields](const char* key) {
    const auto text = fields[key].get<std::string>();
    return text.empty() ? "<none>" : text;
  };
  const bool is_known = !image.id().empty();
  const WallTime created = std::min(ToWallTime(image.created_at()), now);
  return {name("ContainerName"),
          name("Repository"),
          name("Tag"),
          image.defaults().platform(),
          is_known ? DigitsOfId(image.id()).substr(0, kShortImageId) : "N/A",
          is_known ? DecimalBytes(image.size()) : "N/A",
          image.has_created_at() ? model::RoughDuration(now - created) + " ago" : "N/A"};
}

Status ComposeImages(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const bool as_json, WantsJson(run));
  SWARM_ASSIGN_OR_RETURN(const Selection selection, SelectServices(run, run.arguments));
  const auto& services = run.arguments.empty() ? selection.all : selection.services;
  SWARM_ASSIGN_OR_RETURN(const auto containers, ListContainers(run.client, services));
  ContainerImages images;
  if (!containers.empty()) {
    SWARM_ASSIGN_OR_RETURN(
        auto listed, ListImages(run, ContainerImages::RequestFor(selection.stack, containers)));
    images = ContainerImages(std::move(listed));
  }
  nlohmann::json list;
  Table table(20, 3);
  table.Row({"CONTAINER", "REPOSITORY", "TAG", "PLATFORM", "IMAGE ID", "SIZE", "CREATED"});
  std::vector<std::string> ids;
  for (const ComposeContainer& container : containers) {
    const swarmd::v1::Image image = images.Of(container);
    list.push_back(ImageFields(container, image));
    table.Row(ImageCells(list.back(), image, run.now));
    if (!image.id().empty() && !std::ranges::contains(ids, image.id())) ids.push_back(image.id());
  }
  if (run.flags.Bool("quiet")) {
    for (const std::string& id : ids) run.out += DigitsOfId(id) + "\n";
  } else {
    run.out += as_json ? base::WriteJson(list) + "\n" : table.Text();
  }
  return Status::Ok();
}

Command ComposeImagesCommand() {
  std::vector<FlagSpec> flags = {TableOrJsonFlag(),
                                 {"quiet", 'q', FlagKind::kBool, "", "Only display IDs"}};
  return {"images", {}, "[SERVICE...]", "List the images of the project's containers",
          flags,    {}, ComposeImages};
}

const RegisteredCommand kComposeImages(ComposeImagesCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
