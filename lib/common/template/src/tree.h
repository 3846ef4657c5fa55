// A template's text as a tree. It refers to the text, which must outlive it.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "value.h"

namespace swarm::templates {

struct Pipeline;

// A term with the fields that follow it: .Service.Name, $x, len, "text", (index .Labels "a").
struct Operand {
  enum class Kind { kDot, kNil, kConstant, kField, kVariable, kFunction, kPipeline, kChain };
  Kind kind = Kind::kDot;
  std::size_t offset = 0;
  // For kConstant, the constant as it is written. For kVariable and kFunction, the name.
  std::string_view text;
  std::optional<Value> value;       // set for kConstant, unless it is a number that is too large
  std::vector<std::string> fields;  // set for kField, kVariable and kChain
  std::unique_ptr<Pipeline> inner;  // for kPipeline, the content of the parentheses
  std::unique_ptr<Operand> base;    // for kChain, the function or pipeline that has the fields
};

// A command calls its first operand with the other operands as arguments, if the first is callable.
struct Command {
  std::size_t offset = 0;
  std::vector<Operand> operands;
};

// The result of each command becomes the last argument of the next one.
struct Pipeline {
  std::size_t offset = 0;
  std::vector<std::string_view> variables;  // the variables that get the result, with their "$"
  bool declares = false;                    // ":=" rather than "="
  std::vector<Command> commands;
};

struct Action {
  enum class Kind { kText, kOutput, kIf, kWith, kRange, kBreak, kContinue, kTemplate };
  struct Branch {
    Pipeline pipeline;
    std::vector<Action> body;
  };
  Kind kind = Kind::kText;
  std::size_t offset = 0;
  std::string_view text;  // set for kText
  std::string name;       // set for kTemplate
  // Set for kOutput, and for a kTemplate that passes an argument.
  std::optional<Pipeline> pipeline;
  // For kIf and kWith, the first branch whose condition holds is taken. kRange has one branch.
  std::vector<Branch> branches;
  std::vector<Action> otherwise;  // the body of {{else}}
};

// The templates by name. The text outside of all definitions is called "expansion".
using Definitions = std::map<std::string, std::vector<Action>, std::less<>>;
inline constexpr std::string_view kRootName = "expansion";

// These return a node's source as Go writes it in messages, with normalised spaces.
std::string Source(const Operand& operand);
std::string Source(const Command& command);
std::string Source(const Pipeline& pipeline);
std::string Source(const Action& action);  // supports only kText and kTemplate

// These return a position as messages name it: "expansion:2" and "expansion:2:14".
std::string LineOf(std::string_view text, std::size_t offset);
std::string PlaceOf(std::string_view text, std::size_t offset);

}  // namespace swarm::templates
