// `service update` drops no item of a list that the user has not asked it to drop.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <functional>
#include <string>
#include <vector>

#include "cli/list_changes.h"
#include "output/words.h"
#include "services/service_flags.h"

namespace swarm::ctl {
namespace {

template <class List, class Text = std::identity>
std::vector<std::string> ItemTexts(const List& list, Text text = {}) {
  std::vector<std::string> out;
  out.reserve(list.size());
  for (const auto& item : list) out.push_back(text(item));
  return out;
}

struct FlaggedList {
  const char* flag;
  const char* stem;  // of its flags with -add and -rm
  std::vector<std::string> items;
};

// The lists whose items have no names, so that a new item cannot be told from a changed one.
std::array<FlaggedList, 9> UnnamedLists(const pb::ServiceSpec& spec) {
  const pb::ContainerSpec& container = spec.task().container();
  const pb::Placement& placement = spec.task().placement();
  const auto spread = [](const auto& one) { return "spread=" + one.spread().spread_descriptor(); };
  const auto network = [](const auto& one) { return "network " + one.target(); };
  const auto port = [](const pb::PortConfig& one) {
    return fmt::format("port {}/{}", one.target_port(),
                       ToLower(pb::PortConfig::Protocol_Name(one.protocol())));
  };
  return {{{"constraint", "constraint", ItemTexts(placement.constraints())},
           {"placement-pref", "placement-pref", ItemTexts(placement.preferences(), spread)},
           {"network", "network", ItemTexts(spec.task().networks(), network)},
           {"ports", "publish", ItemTexts(spec.endpoint().ports(), port)},
           {"host", "host", ItemTexts(container.hosts())},
           {"dns", "dns", ItemTexts(container.dns_config().nameservers())},
           {"dns-search", "dns-search", ItemTexts(container.dns_config().search())},
           {"dns-option", "dns-option", ItemTexts(container.dns_config().options())},
           {"group", "group", ItemTexts(container.groups())}}};
}

}  // namespace

Status CheckNothingDropped(const Flags& flags, const pb::ServiceSpec& before,
                           const pb::ServiceSpec& after) {
  const auto old_lists = UnnamedLists(before);
  const auto new_lists = UnnamedLists(after);
  for (std::size_t i = 0; i < old_lists.size(); ++i) {
    const auto& [flag, stem, items] = old_lists[i];
    if (!flags.Given(flag) || ReplacesList(flags, flag)) continue;
    std::vector<std::string> dropped = items;
    std::erase_if(dropped, [&](const std::string& item) {
      return std::ranges::contains(new_lists[i].items, item);
    });
    if (dropped.empty()) continue;
    return {Code::kFailedPrecondition,
            fmt::format("--{0} would remove {1}\nhint: change single items with --{2}-add and "
                        "--{2}-rm, or add --replace-lists",
                        flag, OneLine(Shortened(Join(dropped, ", "), 200)), stem)};
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
