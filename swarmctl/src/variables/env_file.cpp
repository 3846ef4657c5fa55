#include "variables/env_file.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <optional>
#include <utility>

#include "base/text_file.h"
#include "cli/errors.h"
#include "config/text.h"
#include "gotext/runes.h"
#include "output/words.h"

namespace swarm::ctl::variables {
namespace {

// White space within a line. It includes the no-break space, which comes with text from web pages.
constexpr std::string_view kBlanks[] = {" ", "\t", "\v", "\f", "\u00a0"};
constexpr std::string_view kByteOrderMark = "\ufeff";

std::string_view TrimStart(std::string_view text) {
  for (std::size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
    }
  }
  return text;
}

std::string_view TrimEnd(std::string_view text) {
  for (std::size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

std::string_view Before(std::string_view text, std::string_view any_of) {
  return text.substr(0, text.find_first_of(any_of));
}

// Replaces the escapes of a value in double quotes. Unknown escapes stay, as in "C:\dir" and
// "^\d+".
std::string Unescape(std::string_view text) {
  constexpr std::string_view kLetters = "abfnrtv\"\\";
  constexpr std::string_view kMeanings = "\a\b\f\n\r\t\v\"\\";
  std::string out;
  while (true) {
    const std::string_view plain = Before(text, "\\");
    out += plain;
    if (plain.size() == text.size()) return out;
    text.remove_prefix(plain.size() + 1);
    unsigned char octal = 0;
    if (const std::size_t known = kLetters.find(text.front()); known != kLetters.npos) {
      out += kMeanings[known];
      text.remove_prefix(1);
    } else if (text.front() == '$') {
      out += "$$";  // interpolation turns this into one $
      text.remove_prefix(1);
    } else if (text.front() == '0' && text.size() >= 4 &&
               std::from_chars(text.data(), text.data() + 4, octal, 8).ptr == text.data() + 4 &&
               octal != 0) {
      out += gotext::EncodeRune(octal);
      text.remove_prefix(4);
    } else {
      out += '\\';
    }
  }
}

class EnvFileParser {
 public:
  EnvFileParser(std::string_view text, const Lookup& outside, Expansion* expansion,
                Variables* variables)
      : rest_(text), outside_(outside), expansion_(expansion), variables_(variables) {}

  Status Parse(EnvFormat format) {
    while (!rest_.empty()) {
      // Files that were joined with `cat` have a byte-order mark at each seam.
      if (rest_.starts_with(kByteOrderMark)) rest_.remove_prefix(kByteOrderMark.size());
      rest_ = TrimStart(rest_);
      statement_ = rest_;
      if (rest_.starts_with('\n')) {
        rest_.remove_prefix(1);
        after_quote_ = false;
      } else if (rest_.empty() || rest_.starts_with('#')) {
        Take("\n");
      } else {
        ++expansion_->statements;
        SWARM_RETURN_IF_ERROR(format == EnvFormat::kRaw ? RawStatement() : Statement());
      }
    }
    return Status::Ok();
  }

  // The text from the start of the statement that was read last.
  std::string_view statement() const { return statement_; }

 private:
  std::string_view Take(std::string_view until_any_of) {
    const std::string_view taken = Before(rest_, until_any_of);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  // Comments may have any encoding, so only names and values are checked.
  static Status CheckEncoding(std::string_view text) {
    if (gotext::IsUtf8(text)) return Status::Ok();
    return Bad(
        "this line is not UTF-8; the file seems to be saved as \"ANSI\" or Latin-1: save it as "
        "UTF-8");
  }

  Status Assign(const std::string& name, std::string value) {
    SWARM_RETURN_IF_ERROR(CheckEncoding(value));
    (*variables_)[name] = std::move(value);
    return Status::Ok();
  }

  static Status CheckName(std::string_view name, std::string_view forbidden) {
    SWARM_RETURN_IF_ERROR(CheckEncoding(name));
    if (name.empty()) return Bad("the name before the value is missing; write NAME=value");
    if (name.find_first_of(forbidden) == name.npos) return Status::Ok();
    return Bad("\"" + Shortened(OneLine(std::string(name)), 40) +
               "\" is not the name of a variable; write NAME=value, or begin a comment with #");
  }

  Status Inherit(const std::string& name) {
    SWARM_ASSIGN_OR_RETURN(auto value, LookUp(name, outside_, expansion_));
    if (value) (*variables_)[name] = *std::move(value);
    return Status::Ok();
  }

  Status RawStatement() {
    const std::string name(Take("=\n"));
    SWARM_RETURN_IF_ERROR(CheckName(name, " \t"));
    if (!rest_.starts_with('=')) return Inherit(name);
    return Assign(name, std::string(Take("\n").substr(1)));
  }

  // A colon ends the name in "NAME: value", but is a part of it in "Logging:Level=debug".
  std::string_view TakeName() {
    const std::string_view head = Before(rest_, "=\n \t\"'/?$");
    const bool assigned = rest_.substr(head.size()).starts_with('=');
    return TrimEnd(Take(assigned ? "=" : ":=\n"));
  }

  Status Statement() {
    if (rest_.starts_with("export ") || rest_.starts_with("export\t")) {
      rest_ = TrimStart(rest_.substr(6));
    }
    const std::string name(TakeName());
    const bool has_value = !rest_.empty() && !rest_.starts_with('\n');
    if (after_quote_ && !has_value) {
      return Bad(
          "text follows the closing quote; write \\ before a quote that is part of the value");
    }
    SWARM_RETURN_IF_ERROR(CheckName(name, " \t\"'"));
    if (!has_value) return Inherit(name);
    rest_.remove_prefix(1);
    auto value = TakeValue();
    if (!value.ok()) return Bad(name + ": " + value.status().message());
    return Assign(name, *std::move(value));
  }

  Result<std::string> TakeValue() {
    const std::size_t size = rest_.size();
    rest_ = TrimStart(rest_);
    if (rest_.starts_with('"')) {
      SWARM_ASSIGN_OR_RETURN(const std::string quoted, TakeQuoted());
      return Expand(Unescape(quoted));
    }
    if (rest_.starts_with('\'')) return TakeQuoted();
    const bool after_blank = rest_.size() < size;
    const std::string_view line = Take("\n");
    // "PASSWORD= # fill in" has no value, but "COLOR = #fff" has.
    if (after_blank && (line == "#" || line.starts_with("# "))) return std::string();
    return Expand(TrimEnd(line.substr(0, line.find(" #"))));
  }

  // Returns the text between the quotes. It turns an escaped quote into a plain quote, and leaves
  // all other escapes as written. So each backslash in double quotes still has a character after
  // it.
  Result<std::string> TakeQuoted() {
    const char quote = rest_.front();
    std::string out;
    for (std::size_t at = 1; at < rest_.size(); ++at) {
      if (rest_[at] == quote) {
        rest_.remove_prefix(at + 1);
        after_quote_ = true;
        return out;
      }
      // A backslash before the quote at the end of a line is text, as in 'C:\data\'.
      const std::string_view next = rest_.substr(at + 1, 2);
      const bool ends_path = quote == '\'' && (next == "'" || next == "'\n");
      if (rest_[at] == '\\' && !next.empty() && !ends_path) {
        if (next.front() != quote) out += '\\';
        ++at;
      }
      out += rest_[at];
    }
    return Bad("its opening quote is never closed");
  }

  Result<std::string> Expand(std::string_view text) {
    const Lookup lookup = [this](const std::string& name) -> std::optional<std::string> {
      if (auto value = outside_(name)) return value;
      const auto found = variables_->find(name);
      return found == variables_->end() ? std::nullopt : std::optional(found->second);
    };
    return Interpolate(text, lookup, expansion_);
  }

  std::string_view rest_;
  std::string_view statement_;
  // Whether a quoted value has ended on this line. Another assignment may follow it, but a bare
  // word is an error, because it would be dropped silently.
  bool after_quote_ = false;
  const Lookup& outside_;
  Expansion* expansion_;
  Variables* variables_;
};

}  // namespace

Lookup WithFallback(Lookup first, Variables values) {
  return [first = std::move(first),
          values = std::make_shared<const Variables>(std::move(values))](const std::string& name) {
    std::optional<std::string> value = first(name);
    if (const auto found = values->find(name); !value && found != values->end())
      value = found->second;
    return value;
  };
}

Status ReadEnvFile(std::string_view bytes, const std::string& file, EnvFormat format,
                   const Lookup& outside, Expansion* expansion, Variables* variables) {
  const std::string text =
      absl::StrReplaceAll(base::TextOfFile(bytes), {{"\r\n", "\n"}, {"\r", "\n"}});
  // DecodeText explains what is wrong with a file that is not text.
  if (text.contains('\0')) return config::DecodeText(bytes, file).status();
  EnvFileParser parser(text, outside, expansion, variables);
  const Status status = parser.Parse(format);
  if (status.ok()) return Status::Ok();
  const auto line = 1 + std::count(text.data(), parser.statement().data(), '\n');
  return Bad(file + ":" + std::to_string(line) + ": " + status.message());
}

}  // namespace swarm::ctl::variables
