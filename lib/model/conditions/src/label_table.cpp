#include "label_table.h"

#include <algorithm>
#include <span>

namespace swarm::conditions {

std::span<const InternalLabel> InternalLabels() {
  static constexpr auto kLabels = [] {
    std::array<InternalLabel, kLabelRows.size()> labels{};
    std::ranges::transform(kLabelRows, labels.begin(), &LabelRow::label);
    return labels;
  }();
  return kLabels;
}

const std::string& LabelValue(const LabelMap& labels, std::string_view key) {
  const auto found = labels.empty() ? labels.end() : labels.find(key);
  static constinit const std::string kAbsent;
  return found == labels.end() ? kAbsent : found->second;
}

void PutLabel(std::string_view key, std::string_view value, LabelMap* labels) {
  if (value.empty()) {
    labels->erase(key);
  } else {
    (*labels)[std::string(key)] = value;
  }
}

}  // namespace swarm::conditions
