#include "mount_options/tmpfs.h"

#include <algorithm>
#include <optional>

#include "base/json.h"

namespace swarm::mount_options {
namespace {

using nlohmann::json;

// Returns nothing when the text is not what Docker's managers write.
std::optional<std::vector<std::string>> ParseJson(std::string_view text) {
  const json parsed = base::ParseJson(text);
  if (parsed.is_null()) return std::vector<std::string>();
  if (!parsed.is_array()) return std::nullopt;
  std::vector<std::string> out;
  for (const json& option : parsed) {
    if (!option.is_array() || option.empty() || option.size() > 2) return std::nullopt;
    std::string words;
    for (const json& word : option) {
      if (!word.is_string()) return std::nullopt;
      words += (words.empty() ? "" : "=") + word.get<std::string>();
    }
    out.push_back(std::move(words));
  }
  return out;
}

}  // namespace

std::vector<std::string> ParseTmpfsOptions(std::string_view text) {
  if (auto options = ParseJson(text)) return *std::move(options);
  std::vector<std::string> out;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(','), text.size());
    if (end > 0) out.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

}  // namespace swarm::mount_options
