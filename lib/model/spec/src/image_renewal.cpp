#include "service/image_renewal.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <string_view>

namespace swarm::services {

// The label's value is "registry" or "node", a space, and the seconds since 1970.
std::optional<ImageRenewal> RenewalOf(const model::Workload& service) {
  const std::string_view text = service.Value(option::kImageRenewal);
  const bool pulls = text.starts_with("registry ");
  if (!pulls && !text.starts_with("node ")) return std::nullopt;
  const std::string_view digits = text.substr(text.find(' ') + 1);
  std::uint32_t seconds = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), seconds).ec != std::errc())
    return std::nullopt;
  return ImageRenewal{pulls ? ImageOrigin::kRegistry : ImageOrigin::kNode,
                      WallTime(std::chrono::seconds(seconds))};
}

void AskForRenewal(ImageRenewal renewal, pb::ServiceSpec* spec) {
  // Only a changed label counts, so two renewals within a second must differ.
  if (const auto last = RenewalOf(model::Of(*spec)))
    renewal.at = std::max<WallTime>(renewal.at, last->at + std::chrono::seconds(1));
  const auto seconds = std::chrono::floor<std::chrono::seconds>(renewal.at.time_since_epoch());
  option::kImageRenewal.Set(
      spec->mutable_annotations()->mutable_labels(),
      fmt::format("{} {}", renewal.origin == ImageOrigin::kRegistry ? "registry" : "node",
                  static_cast<std::uint32_t>(seconds.count())));
}

bool RenewsImage(const pb::ServiceSpec& before, const pb::ServiceSpec& after) {
  const std::string_view label = model::Of(after).Value(option::kImageRenewal);
  return !label.empty() && label != model::Of(before).Value(option::kImageRenewal);
}

}  // namespace swarm::services
