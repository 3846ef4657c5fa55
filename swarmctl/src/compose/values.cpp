#include "compose/values.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/strings.h"
#include "base/units.h"
#include "compose/scalars.h"
#include "gotext/gotext.h"
#include "services/service_flags.h"

namespace swarm::ctl::compose {
namespace {

// Returns the scalar's text, with an unquoted octal or hexadecimal number converted to decimal. A
// quoted scalar is returned unchanged.
std::string DecimalText(const Node& node) {
  return node.quoted ? node.scalar : ResolvePlain(node.scalar).value_or(node.scalar);
}

void SetPlain(Node* node, std::string text) {
  node->scalar = std::move(text);
  node->quoted = false;
}

Status CheckInteger(Node* node, const Key& key, const std::string& what) {
  const auto value = ParseInteger(DecimalText(*node));
  if (value && *value >= key.min && *value <= key.max) {
    SetPlain(node, std::to_string(*value));
    return Status::Ok();
  }
  std::string wanted = key.shape == Shape::kCount ? "all or a whole number" : "a whole number";
  if (!node->scalar.empty() && node->scalar.find_first_not_of("-0123456789") == std::string::npos) {
    wanted += " from " + std::to_string(key.min) + " to " + std::to_string(key.max);
  }
  return WrongShape(*node, what, wanted);
}

// A quoted mode is octal. An unquoted mode follows YAML's rules for numbers.
Status CheckMode(Node* node, const std::string& what, Context* context) {
  constexpr std::int64_t kHighest = 07777;
  const std::string written = node->scalar;
  const auto mode = node->quoted
                        ? ParseInteger(written.substr(written.starts_with("0o") ? 2 : 0), 8)
                        : ParseInteger(DecimalText(*node));
  if (!mode || *mode < 0 || *mode > kHighest) {
    return WrongShape(*node, what, "a mode such as 0440");
  }
  // Tools print decimal modes such as 256 and 292, which need no warning. Warn only of numbers such
  // as 644 or 1777, where a person probably meant octal.
  const bool looks_octal =
      written == "1777" || (written.size() == 3 && written[0] != '0' &&
                            written.find_first_not_of("04567") == written.npos);
  if (!node->quoted && looks_octal) {
    context->Warn(node->place, what + " is the decimal number " + written + "; write 0" + written +
                                   " for the usual octal mode");
  }
  SetPlain(node, std::to_string(*mode));
  return Status::Ok();
}

Status CheckWord(const Node& node, const Key& key, const std::string& what) {
  std::vector<std::string> words = base::Split(key.words, ' ');
  if (std::ranges::contains(words, node.scalar)) return Status::Ok();
  const std::string last = std::move(words.back());
  words.pop_back();
  return WrongShape(node, what, words.empty() ? last : base::Join(words, ", ") + " or " + last);
}

Status CheckSize(Node* node, const Key& key, const std::string& what) {
  // Other numbers stay as written, since the shortest form of a float may have an exponent.
  if (const auto whole = ParseInteger(DecimalText(*node))) node->scalar = std::to_string(*whole);
  node->quoted = node->scalar != "-1";
  if (!node->quoted && key.min < 0) return Status::Ok();
  if (base::ParseSize(node->scalar, base::SizeSyntax::kDocker)) return Status::Ok();
  return WrongShape(*node, what, "a size such as 512m or 1.5g");
}

// Compose knows the units d and w besides those of Go. Returns "168h36h" for "1w1.5d", or the like.
std::string WithoutDaysAndWeeks(std::string_view text) {
  std::string out;
  while (true) {
    const std::size_t unit = text.find_first_of("dw");
    if (unit == text.npos) return out.append(text);
    const std::size_t begin = text.substr(0, unit).find_last_not_of(".0123456789") + 1;
    double count = 0;
    const auto [end, error] = std::from_chars(text.data() + begin, text.data() + unit, count);
    if (error != std::errc() || end != text.data() + unit) return out.append(text);
    out += fmt::format("{}{:.12f}h", text.substr(0, begin), count * (text[unit] == 'd' ? 24 : 168));
    text.remove_prefix(unit + 1);
  }
}

// Turns the error of a flag parser into an error at the node's position in its file. Flag parsers
// put advice on a second line, so the lines are joined.
Status AsFileError(const Status& status, const Node& node, const std::string& what) {
  if (status.ok()) return status;
  return ErrorAt(node.place, what + ": " + base::Join(base::Split(status.message(), '\n'), "; "));
}

}  // namespace

Status WrongShape(const Node& node, const std::string& what, const std::string& wanted) {
  std::string hint;
  if (node.kind == Kind::kScalar && wanted.starts_with("a list")) {
    hint = node.scalar.starts_with('-') ? "; write a space after the dash"
                                        : "; write each item on a line that begins with \"- \"";
  } else if (node.kind == Kind::kMap && node.entries.size() == 1 && wanted == "a string") {
    hint = "; a string with \": \" or braces in it needs quotes";
  }
  return ErrorAt(node.place, what + " must be " + wanted + ", not " + Describe(node) + hint);
}

Status CheckScalar(Node* node, const Key& key, const std::string& what, Context* context) {
  switch (key.shape) {
    case Shape::kBoolean: {
      const auto value = ParseBoolean(node->scalar);
      if (!value) return WrongShape(*node, what, "true or false");
      SetPlain(node, *value ? "true" : "false");
      return Status::Ok();
    }
    case Shape::kCount:
      if (base::EqualsIgnoreCase(node->scalar, "all")) node->scalar = "-1";
      return CheckInteger(node, key, what);
    case Shape::kInteger:
      return CheckInteger(node, key, what);
    case Shape::kNumber:
      if (!ResolvePlain(node->scalar) || ParseBoolean(node->scalar).has_value()) {
        return WrongShape(*node, what, "a number");
      }
      SetPlain(node, *ResolvePlain(node->scalar));
      return Status::Ok();
    case Shape::kMode:
      return CheckMode(node, what, context);
    case Shape::kPort:
      if (node->kind != Kind::kScalar) return WrongShape(*node, what, "a number");
      node->scalar = DecimalText(*node);
      return Status::Ok();
    case Shape::kSize:
      return CheckSize(node, key, what);
    default:
      break;
  }
  node->quoted = true;
  if (key.shape == Shape::kWord) return CheckWord(*node, key, what);
  if (node->kind != Kind::kScalar) return WrongShape(*node, what, "a string");
  if (key.shape == Shape::kCpus)
    return AsFileError(ParseNanoCpus(node->scalar).status(), *node, what);
  if (key.shape != Shape::kDuration) return Status::Ok();
  const std::string in_hours = WithoutDaysAndWeeks(node->scalar);
  if (const auto duration = gotext::ParseDuration(in_hours);
      duration.ok() && in_hours != node->scalar)
    node->scalar = gotext::FormatDuration(*duration);
  return AsFileError(gotext::ParseDuration(node->scalar).status(), *node, what);
}

void KeepAsText(Node* scalar, Context* context) {
  const std::string docker_spelling = DecimalText(*scalar);
  if (docker_spelling != scalar->scalar) {
    context->Warn(scalar->place, scalar->scalar + " is kept as written, but Docker reads it as " +
                                     docker_spelling + "; put it in quotes");
  }
  scalar->quoted = true;
}

}  // namespace swarm::ctl::compose
