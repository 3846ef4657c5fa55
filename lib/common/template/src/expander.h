// The state that all templates of one container, or of one payload (a secret or config), share
// while they are expanded.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "functions.h"
#include "swarm/status.h"
#include "template/expand.h"
#include "value.h"

namespace swarm::templates {

inline constexpr std::string_view kContextType = "template.Context";
inline constexpr std::string_view kPayloadType = "template.PayloadContext";
// The Go type name of the maps that Render is given.
inline constexpr std::string_view kDataType = "map[string]interface {}";
// Converts a key as Go would write it, such as "NodeID", to the protocol's name, "node_id".
std::string DataName(std::string_view name);

// All work counts against one budget, so many small texts cannot take longer than a large one.
class Expander {
 public:
  explicit Expander(const Context& context);
  // For Render, which passes arbitrary data instead of a context.
  explicit Expander(Value data);

  // The text may call secret, config and env if the context provides them.
  Result<std::string> Expand(std::string_view text);
  // Expands a template that another template has produced.
  Result<std::string> ExpandInner(std::string_view text, bool with_functions);

  const Context& context() const { return context_; }
  // Returns null if there is no function of that name.
  const Function* FunctionOf(std::string_view name) const {
    return for_output_ ? FindOutputFunction(name) : FindFunction(name);
  }
  // Returns the lookup function for secret, config or env, or null if the context does not have it.
  const Context::Lookup* Find(std::string_view name) const;

  // Charges one step, and more for many `bytes`. Returns false when the budget is used up.
  bool Spend(std::size_t bytes);
  // Enter and Leave track the nesting of blocks across all running templates. Enter returns false
  // if it is too deep.
  bool Enter() { return ++depth_ <= kMaxDepth; }
  void Leave() { --depth_; }

  static constexpr int kMaxDepth = 500;

 private:
  Result<std::string> Run(std::string_view text, bool with_functions);

  const Context& context_;
  const bool for_output_ = false;
  const bool has_functions_;
  Value plain_;    // the data that ordinary templates see
  Value payload_;  // the data that templates in payloads see
  std::size_t steps_left_;
  int depth_ = 0;
};

}  // namespace swarm::templates
