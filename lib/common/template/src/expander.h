// What the texts of one container or payload have in common while they are expanded.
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
// Of the maps that Render is given.
inline constexpr std::string_view kDataType = "map[string]interface {}";
// Their names are the protocol's, and may be written as in Go: "node_id" for "NodeID".
std::string DataName(std::string_view name);

// All work counts against one budget, so many small texts cannot take longer than a large one.
class Expander {
 public:
  explicit Expander(const Context& context);
  // For Render: with any data in place of a context.
  explicit Expander(Value data);

  // The text may use the functions of payloads if the context has any.
  Result<std::string> Expand(std::string_view text);
  // For a text that another one has made.
  Result<std::string> ExpandInner(std::string_view text, bool with_functions);

  const Context& context() const { return context_; }
  // Null if there is none.
  const Function* FunctionOf(std::string_view name) const {
    return for_output_ ? FindOutputFunction(name) : FindFunction(name);
  }
  // Of secret, config and env; null if the context does not have it.
  const Context::Lookup* Find(std::string_view name) const;

  // False when the budget is used up.
  bool Spend(std::size_t bytes);
  // Nesting of blocks through all templates that are running. False when it is too deep.
  bool Enter() { return ++depth_ <= kMaxDepth; }
  void Leave() { --depth_; }

  static constexpr int kMaxDepth = 500;

 private:
  Result<std::string> Run(std::string_view text, bool with_functions);

  const Context& context_;
  const bool for_output_ = false;
  const bool has_functions_;
  Value plain_;    // what texts see
  Value payload_;  // what payloads see
  std::size_t steps_;
  int depth_ = 0;
};

}  // namespace swarm::templates
