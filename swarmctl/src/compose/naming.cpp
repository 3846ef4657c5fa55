#include "compose/naming.h"

#include <fmt/core.h>

#include <filesystem>
#include <ranges>
#include <utility>

#include "base/strings.h"
#include "compose/nodes.h"

namespace swarm::ctl::compose {
namespace {

std::string NormalName(const std::string& text) {
  std::string name = base::ToLower(text);
  std::erase_if(name, [](char c) {
    return !(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && c != '_' && c != '-';
  });
  return name.erase(0, name.find_first_not_of("_-"));
}

Result<std::string> WrittenName(const std::vector<Node>& documents,
                                const variables::Lookup& lookup) {
  for (const Node& document : documents | std::views::reverse) {
    const Node* written = document.Find("name");
    if (!written) continue;
    if (written->tag == kResetTag) break;
    variables::Expansion unreported;
    auto text = variables::Interpolate(written->scalar, lookup, &unreported);
    if (!text.ok()) return ErrorAt(written->place, text.status().message());
    if (text->empty()) continue;
    if (!NormalName(*text).empty()) return text;
    return ErrorAt(written->place, "the name must have a letter from a to z, or a digit");
  }
  return std::string();
}

}  // namespace

Result<Naming> ReadNaming(const std::vector<Node>& documents, const std::string& folder,
                          const variables::Lookup& lookup, bool is_overridden) {
  Naming out;
  out.variable = lookup(kNameVariable).value_or("");
  if (!is_overridden && out.variable != NormalName(out.variable)) {
    return Status(
        Code::kInvalidArgument,
        fmt::format("{} is \"{}\", but may have only a-z, 0-9, _ and -, and must begin with a "
                    "letter or digit; change it, or name the stack in the command",
                    kNameVariable, out.variable));
  }
  auto written = WrittenName(documents, lookup);
  if (!written.ok() && !is_overridden && out.variable.empty()) return written.status();
  if (written.ok()) out.written = *std::move(written);
  out.own = !out.variable.empty()
                ? out.variable
                : NormalName(out.written.empty() ? std::filesystem::path(folder).filename().string()
                                                 : out.written);
  return out;
}

}  // namespace swarm::ctl::compose
