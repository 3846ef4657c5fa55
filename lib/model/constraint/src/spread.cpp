#include "constraint/spread.h"

#include <algorithm>
#include <string_view>

namespace swarm::constraint {
namespace {

constexpr std::string_view kNodeLabels = "node.labels.";
constexpr std::string_view kEngineLabels = "engine.labels.";

bool StartsWithNoCase(std::string_view text, std::string_view prefix) {
  if (text.size() <= prefix.size()) return false;
  for (std::size_t i = 0; i < prefix.size(); ++i) {
    const char c = text[i];
    if ((c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c) != prefix[i]) return false;
  }
  return true;
}

using Labels = google::protobuf::Map<std::string, std::string>;

std::string LabelOf(const Labels& labels, std::string_view key) {
  const auto found = labels.find(std::string(key));
  return found == labels.end() ? std::string() : found->second;
}

}  // namespace

std::vector<std::string> SpreadPathOf(const pb::Placement& placement, const pb::Node& node) {
  std::vector<std::string> path;
  for (int i = 0; i < std::min(placement.preferences_size(), kMaxPreferences); ++i) {
    const std::string_view by = placement.preferences(i).spread().spread_descriptor();
    if (StartsWithNoCase(by, kNodeLabels)) {
      path.push_back(LabelOf(node.spec().annotations().labels(), by.substr(kNodeLabels.size())));
    } else if (StartsWithNoCase(by, kEngineLabels)) {
      path.push_back(
          LabelOf(node.description().engine().labels(), by.substr(kEngineLabels.size())));
    }
  }
  return path;
}

}  // namespace swarm::constraint
