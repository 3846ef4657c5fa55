#include "model/options.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "swarm/known_labels.h"

namespace swarm::option {

#define SWARM_OPTION(name, T, ...) constinit const Option<T> name({__VA_ARGS__});
#include "model/option_list.inc"
#undef SWARM_OPTION

std::span<const Declaration* const> All() {
  static constexpr const Declaration* kAll[] = {
#define SWARM_OPTION(name, ...) &(name),
#include "model/option_list.inc"
#undef SWARM_OPTION
  };
  return kAll;
}

const Declaration* Find(std::string_view label) {
  const auto found = std::ranges::find_if(All(), [label](auto* one) { return one->Covers(label); });
  return found != All().end() ? *found : nullptr;
}

Result<std::unique_ptr<Instance>> DeclareOptionsOf(std::string_view plugin) {
  constexpr std::pair<Place, LabelPlace> kPlaces[] = {{kService, LabelPlace::kService},
                                                      {kContainer, LabelPlace::kContainer},
                                                      {kNode, LabelPlace::kNode}};
  std::vector<KnownLabel> labels;
  for (const Declaration* one : All()) {
    for (const auto& [bit, place] : kPlaces) {
      if (one->plugin == plugin && (one->places & bit) != 0)
        labels.push_back({std::string(one->key), place});
    }
  }
  return DeclareLabels(std::move(labels));
}

}  // namespace swarm::option
