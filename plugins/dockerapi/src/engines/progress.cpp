#include "engines/progress.h"

#include <algorithm>

#include "base/json.h"
#include "json_message.h"

namespace swarm::dockerapi {

std::string PrefixWithEngineName(std::string_view line, const std::string& engine,
                                 std::string* error) {
  Json object = base::ParseJson(line);
  if (!object.is_object()) return "";
  if (std::string text = TextIn(object, "error"); !text.empty()) {
    *error = std::move(text);
    return "";
  }
  const std::string id = TextIn(object, "id");
  object["id"] = id.empty() ? engine : engine + " " + id;
  return base::WriteJson(object) + "\r\n";
}

std::string FormatRefusals(const std::vector<Refusal>& refusals) {
  const bool alike = std::all_of(refusals.begin(), refusals.end(), [&refusals](const Refusal& one) {
    return one.why == refusals.front().why;
  });
  if (alike && !refusals.empty()) return refusals.front().why;
  std::string out;
  for (const Refusal& one : refusals) {
    out += (out.empty() ? "" : "; ") + one.engine + ": " + one.why;
  }
  return out;
}

}  // namespace swarm::dockerapi
