#include "model/option_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

#include "gotext/gotext.h"
#include "words.h"

namespace swarm::model {
namespace {

std::string QuoteStart(std::string_view text) { return gotext::Quote(text.substr(0, 80)); }

// Returns "swarm.backup" for "swarm.backup.keep".
std::string_view FamilyOf(std::string_view label) {
  return label.substr(0, label.find('.', option::kPrefix.size()));
}

}  // namespace

OptionCheck::OptionCheck(const Workload& service, std::string_view plugin) : service_(service) {
  std::string_view family;
  for (const option::Declaration* one : option::All()) {
    if (one->plugin != plugin || one->written) continue;
    if (const std::string* text = service.TextOf(*one)) {
      // services::CheckOwnLabels refuses a wrong flag that needs no plugin.
      const bool is_checked_later = plugin.empty() && one->type == option::Type::kFlag;
      if (const std::string why = one->WhyInvalid(*text); !why.empty() && !is_checked_later)
        Refuse(*one, why);
    }
    if (plugin.empty() || FamilyOf(one->key) == family) continue;
    family = FamilyOf(one->key);
    CheckNames(service.annotations().labels(), family);
    if ((one->places & option::kContainer) != 0) CheckNames(service.container().labels(), family);
  }
}

void OptionCheck::CheckNames(const option::Labels& labels, std::string_view family) {
  for (const auto& [label, value] : labels) {
    if (FamilyOf(label) != family) continue;
    any_ = true;
    if (!unknown_.ok() || option::Find(label) != nullptr) continue;
    std::vector<std::string> known;
    for (const option::Declaration* one : option::All()) {
      if (FamilyOf(one->key) == family && !one->written)
        known.push_back(fmt::format("{}{}", one->key, one->IsPrefix() ? "NAME" : ""));
    }
    std::ranges::sort(known);
    unknown_ = {Code::kInvalidArgument,
                fmt::format("label {} of service {} is unknown; use {}", QuoteStart(label),
                            service_.name(), option::Alternatives(known))};
  }
}

void OptionCheck::Refuse(const option::Declaration& refused, std::string_view why) {
  if (!error_.ok()) return;
  const std::string* text = service_.TextOf(refused);
  error_ = {Code::kInvalidArgument,
            fmt::format("label {} of service {} is {}; {}", refused.key, service_.name(),
                        QuoteStart(text != nullptr ? *text : ""), why)};
}

}  // namespace swarm::model
