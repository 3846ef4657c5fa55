#include "format.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "gotext/gotext.h"
#include "gotext/runes.h"

namespace swarm::templates {
namespace {

// Returns whether the text can be written as a raw string, like Go's strconv.CanBackquote.
bool CanStandInBackquotes(std::string_view text) {
  while (!text.empty()) {
    const std::string_view rune = gotext::FirstRune(text);
    const char32_t value = gotext::DecodeRune(rune);
    const bool broken = value == gotext::kReplacement && rune.size() == 1;
    if (broken || (value < ' ' && value != '\t') || value == '`' || value == 0x7f ||
        value == 0xfeff) {
      return false;
    }
    text.remove_prefix(rune.size());
  }
  return true;
}

}  // namespace

void Formatter::Write(std::string_view text) {
  const std::size_t room = limit_ - out_.size();
  out_ += text.substr(0, room);
  full_ = full_ || text.size() > room;
}

Result<std::string> Formatter::Take() {
  if (full_) return Status(Code::kResourceExhausted, "the text becomes too long");
  return std::move(out_);
}

void Formatter::Fill(std::int64_t count) {
  if (count <= 0) return;
  Write(std::string(static_cast<std::size_t>(count), flags.zero && !flags.minus ? '0' : ' '));
}

void Formatter::Pad(std::string_view text) {
  if (!flags.width) return Write(text);
  const std::int64_t missing = *flags.width - static_cast<std::int64_t>(gotext::CountRunes(text));
  if (!flags.minus) Fill(missing);
  Write(text);
  if (flags.minus) Fill(missing);
}

// Pads with spaces, even if the flag "0" is set. This is for numbers, whose text already has any
// leading zeros.
void Formatter::PadWithSpaces(std::string_view text) {
  const bool zero = std::exchange(flags.zero, false);
  Pad(text);
  flags.zero = zero;
}

void Formatter::Describe(const Value& value) {
  if (value.is_nil()) return Write("<nil>");
  Write(value.Type() + '=');
  Show(value, "v");
}

void Formatter::ShowWrongVerb(const Value& value, std::string_view verb) {
  Write("%!" + std::string(verb) + '(');
  Describe(value);
  Write(")");
}

void Formatter::Show(const Value& value, std::string_view verb) {
  if (full_) return;
  if (value.is_nil()) {
    return verb == "v" || verb == "T" ? Pad("<nil>") : ShowWrongVerb(value, verb);
  }
  if (verb == "T") {
    ShowText(value.Type(), "s");
  } else if (const Members* members = value.members()) {
    if (verb == "w") return ShowWrongVerb(value, verb);
    if (value.is_pointer) Write("&");
    ShowEntries(*members, verb);
  } else if (!ShowScalar(value, verb)) {
    ShowWrongVerb(value, verb);
  }
}

void Formatter::ShowEntries(const Members& members, std::string_view verb) {
  if (flags.syntax) {
    Write(members.type);
    if (members.is_map && members.entries.empty()) return Write("(nil)");
  }
  const bool brackets = (members.is_map || members.is_list) && !flags.syntax;
  Write(!brackets ? "{" : members.is_list ? "[" : "map[");
  bool first = true;
  for (const auto& [name, entry] : members.entries) {
    if (!std::exchange(first, false)) Write(flags.syntax ? ", " : " ");
    if (members.is_map) {
      Show(MakeText(name), verb);
      Write(":");
    } else if (!members.is_list && (flags.names || flags.syntax)) {
      Write(name + ':');
    }
    Show(entry, verb);
  }
  Write(brackets ? "]" : "}");
}

// Formats a value that has no members. Returns false if the verb does not apply to its type.
bool Formatter::ShowScalar(const Value& value, std::string_view verb) {
  if (const bool* truth = std::get_if<bool>(&value.of)) {
    if (verb != "t" && verb != "v") return false;
    Pad(*truth ? "true" : "false");
    return true;
  }
  if (const std::int64_t* number = value.number()) {
    const auto bits = static_cast<std::uint64_t>(*number);
    return ShowInteger({*number < 0 ? 0 - bits : bits, *number < 0}, verb);
  }
  if (const Value::Byte* byte = value.byte()) {
    if (verb != "v" || !flags.syntax) return ShowInteger({*byte, false}, verb);
    const bool sharp = std::exchange(flags.sharp, true);
    ShowInteger({*byte, false}, "x");
    flags.sharp = sharp;
    return true;
  }
  if (const double* real = std::get_if<double>(&value.of)) return ShowReal(*real, verb);
  if (const auto* complex = std::get_if<Value::Complex>(&value.of))
    return ShowComplex(*complex, verb);
  return ShowText(*value.text(), verb);
}

bool Formatter::ShowText(std::string_view text, std::string_view verb) {
  if (verb == "x" || verb == "X") {
    Hexadecimal(text, verb == "X");
    return true;
  }
  const bool quoted = verb == "q" || (verb == "v" && flags.syntax);
  if (!quoted && verb != "v" && verb != "s") return false;
  if (flags.precision) {
    text = gotext::FirstRunes(text, static_cast<std::size_t>(*flags.precision));
  }
  if (!quoted) {
    Pad(text);
  } else if (flags.sharp && CanStandInBackquotes(text)) {
    Pad('`' + std::string(text) + '`');
  } else {
    Pad(flags.plus ? gotext::QuoteAsAscii(text) : gotext::Quote(text));
  }
  return true;
}

void Formatter::Hexadecimal(std::string_view text, bool upper) {
  const std::string_view digits = upper ? "0123456789ABCDEF" : "0123456789abcdef";
  const std::string prefix = flags.sharp ? (upper ? "0X" : "0x") : "";
  if (flags.precision) text = text.substr(0, static_cast<std::size_t>(*flags.precision));
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (i > 0 && flags.space) out += ' ';
    if (i == 0 || flags.space) out += prefix;
    const auto byte = static_cast<unsigned char>(text[i]);
    out += digits[byte >> 4];
    out += digits[byte & 15];
  }
  Pad(out);
}

bool Formatter::ShowInteger(Integer value, std::string_view verb) {
  constexpr std::string_view kNumeric = "vbdoOxX";
  if (kNumeric.find(verb) != kNumeric.npos) {
    PadWithSpaces(IntegerText(value, verb, flags));
    return true;
  }
  // The remaining verbs treat the number as a character.
  const std::uint64_t bits = value.negative ? 0 - value.magnitude : value.magnitude;
  const char32_t rune =
      bits <= gotext::kLastRune ? static_cast<char32_t>(bits) : gotext::kReplacement;
  if (verb == "c") {
    Pad(gotext::EncodeRune(rune));
  } else if (verb == "q") {
    Pad(gotext::QuoteRune(rune, flags.plus));
  } else if (verb == "U") {
    const auto digits = std::max<std::int64_t>(flags.precision.value_or(0), 4);
    PadWithSpaces(CodePointText(bits, static_cast<std::size_t>(digits), flags.sharp));
  } else {
    return false;
  }
  return true;
}

bool Formatter::ShowReal(double value, std::string_view verb) {
  constexpr std::string_view kVerbs = "vbgGxXfFeE";
  if (kVerbs.find(verb) == kVerbs.npos) return false;
  std::string text = RealText(value, verb, flags);
  if (flags.space && text[0] == '+' && !flags.plus) text[0] = ' ';
  const bool has_sign = flags.plus || text[0] != '+';
  if (!std::isfinite(value)) {
    PadWithSpaces(has_sign || !std::isnan(value) ? text : text.substr(1));
  } else if (has_sign && flags.zero && !flags.minus && flags.width) {
    // The sign comes before the zeros.
    const std::int64_t width = *flags.width;
    Write(text.substr(0, 1));
    flags.width = width - 1;
    Pad(text.substr(1));
    flags.width = width;
  } else {
    Pad(has_sign ? text : text.substr(1));
  }
  return true;
}

bool Formatter::ShowComplex(Value::Complex value, std::string_view verb) {
  constexpr std::string_view kVerbs = "vbgGxXfFeE";
  if (kVerbs.find(verb) == kVerbs.npos) return false;
  Write("(");
  ShowReal(value.real(), verb);
  const bool plus = std::exchange(flags.plus, true);
  ShowReal(value.imag(), verb);
  flags.plus = plus;
  Write("i)");
  return true;
}

std::string TextOf(const Value& value, std::string_view verb, std::size_t limit) {
  Formatter out(limit);
  out.Show(value, verb);
  return out.text();
}

}  // namespace swarm::templates
