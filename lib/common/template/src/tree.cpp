#include "tree.h"

#include <algorithm>

#include "gotext/gotext.h"

namespace swarm::templates {
namespace {

std::string WithFields(std::string out, const std::vector<std::string>& fields) {
  for (const std::string& field : fields) out += '.' + field;
  return out;
}

std::string AsPart(const Operand& operand) {
  const bool pipeline = operand.kind == Operand::Kind::kPipeline;
  return pipeline ? '(' + Source(operand) + ')' : Source(operand);
}

}  // namespace

std::string Source(const Operand& operand) {
  switch (operand.kind) {
    case Operand::Kind::kDot:
      return ".";
    case Operand::Kind::kNil:
      return "nil";
    case Operand::Kind::kPipeline:
      return Source(*operand.inner);
    case Operand::Kind::kChain:
      return WithFields(AsPart(*operand.base), operand.fields);
    default:
      return WithFields(std::string(operand.text), operand.fields);
  }
}

std::string Source(const Command& command) {
  std::string out;
  for (const Operand& operand : command.operands) {
    if (!out.empty()) out += ' ';
    out += AsPart(operand);
  }
  return out;
}

std::string Source(const Pipeline& pipeline) {
  std::string out;
  for (const std::string_view variable : pipeline.variables) {
    if (!out.empty()) out += ", ";
    out += variable;
  }
  if (!out.empty()) out += pipeline.declares ? " := " : " = ";
  for (const Command& command : pipeline.commands) {
    if (&command != &pipeline.commands.front()) out += " | ";
    out += Source(command);
  }
  return out;
}

std::string Source(const Action& action) {
  if (action.kind == Action::Kind::kText) return std::string(action.text);
  const std::string given = action.pipeline ? ' ' + Source(*action.pipeline) : "";
  return "{{template " + gotext::Quote(action.name) + given + "}}";
}

std::string LineOf(std::string_view text, std::size_t offset) {
  const std::string_view before = text.substr(0, offset);
  return std::string(kRootName) + ':' +
         std::to_string(1 + std::count(before.begin(), before.end(), '\n'));
}

std::string PlaceOf(std::string_view text, std::size_t offset) {
  const std::size_t newline = text.substr(0, offset).rfind('\n');
  const std::size_t column = newline == text.npos ? offset : offset - newline - 1;
  return LineOf(text, offset) + ':' + std::to_string(column);
}

}  // namespace swarm::templates
