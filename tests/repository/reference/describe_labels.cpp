// Prints the product's labels for tools/reference, as a JSON list.
#include <iostream>
#include <nlohmann/json.hpp>

#include "conditions/internal_labels.h"
#include "model/options.h"

namespace swarm {
namespace {

nlohmann::json Describe(const option::Declaration& one) {
  constexpr std::pair<option::Place, const char*> kPlaces[] = {
      {option::kService, "service"}, {option::kContainer, "container"},
      {option::kNode, "node"},       {option::kCluster, "cluster"},
      {option::kPayload, "secret"},  {option::kNetwork, "network"}};
  nlohmann::json out = {{"key", one.key},          {"written", one.written},
                        {"plugin", one.plugin},    {"choices", one.choices},
                        {"example", one.example},  {"default", one.by_default},
                        {"sentence", one.sentence}};
  for (const auto& [bit, name] : kPlaces) {
    if ((one.places & bit) != 0) out["on"].push_back(name);
  }
  return out;
}

const char* NameOf(conditions::InternalLabel::Object object) {
  using enum conditions::InternalLabel::Object;
  switch (object) {
    case kEngine:
      return "engine";
    case kTask:
      return "task";
    case kVolume:
      return "volume";
    case kBridgeNetwork:
      return "bridge network";
    case kCluster:
      return "cluster";
  }
  return "";
}

}  // namespace
}  // namespace swarm

int main() {
  nlohmann::json all;
  for (const auto* one : swarm::option::All()) all.push_back(swarm::Describe(*one));
  for (const auto& one : swarm::conditions::InternalLabels()) {
    all.push_back({{"key", one.key},
                   {"written", true},
                   {"on", nlohmann::json::array({swarm::NameOf(one.object)})},
                   {"sentence", one.meaning}});
  }
  std::cout << all << '\n';
}
