// The functions that depend on nothing but their arguments.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "swarm/status.h"
#include "value.h"

namespace swarm::templates {

// The longest text that a template makes.
inline constexpr std::size_t kMaxText = 1 << 20;

struct Function {
  enum class Texts { kNone, kFirst, kAll };  // which arguments must be texts

  std::string_view name;
  std::size_t least = 0;  // arguments
  bool open = false;      // takes any number of further ones
  Texts texts = Texts::kNone;
  // Errors are about the arguments. Null if more is needed than these.
  Result<Value> (*run)(const std::vector<Value>& arguments) = nullptr;
};

// Null if there is none.
const Function* FindFunction(std::string_view name);
// The same for Render, which has more of them.
const Function* FindOutputFunction(std::string_view name);

}  // namespace swarm::templates
