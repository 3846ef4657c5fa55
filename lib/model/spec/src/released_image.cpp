#include "service/released_image.h"

#include <ranges>
#include <set>
#include <vector>

#include "base/strings.h"
#include "service/image_pins.h"

namespace swarm::services {

std::string ImageToRelease(const Reader& reader, const pb::Service& service) {
  const auto record = kImagePins.Get(reader, service.id());
  if (!record || record->pins().empty() || !SameScope(record->pins(0), PinScopeOf(service)))
    return "";
  const swarmd::v1::ImagePin& pin = record->pins(0);
  if (!pin.digest().empty()) return pin.digest();
  std::set<std::string> sorted;
  for (const auto& [node, digest] : pin.node_digests())
    sorted.insert(std::string(node).append("=").append(digest));
  return base::Join(std::vector(sorted.begin(), sorted.end()), ",");
}

swarmd::v1::ImagePin PinOfReleasedImage(const std::string& text) {
  swarmd::v1::ImagePin pin;
  for (const auto part : std::views::split(text, ',')) {
    const std::string entry(part.begin(), part.end());
    if (const std::size_t at = entry.find('='); at != std::string::npos) {
      (*pin.mutable_node_digests())[entry.substr(0, at)] = entry.substr(at + 1);
    } else {
      pin.set_digest(entry);
    }
  }
  return pin;
}

bool IsSameReleasedImage(const std::string& a, const std::string& b) {
  const auto digests_in = [](const std::string& text) {
    const swarmd::v1::ImagePin pin = PinOfReleasedImage(text);
    std::set<std::string> out;
    if (!pin.digest().empty()) out.insert(pin.digest());
    for (const auto& [node, digest] : pin.node_digests()) out.insert(digest);
    return out;
  };
  return a == b || digests_in(a) == digests_in(b);
}

}  // namespace swarm::services
