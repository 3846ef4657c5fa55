#include "config/explain.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <vector>

#include "config/text.h"

namespace swarm::config {
namespace {

struct NamedCharacter {
  std::string_view bytes;
  std::string_view name;
};

// Characters that look like a space or are invisible, but that YAML does not treat as spaces.
constexpr std::array<NamedCharacter, 6> kInvisible = {{{"\u00A0", "a non-breaking space"},
                                                       {"\u2007", "a figure space"},
                                                       {"\u202F", "a narrow non-breaking space"},
                                                       {"\u3000", "an ideographic space"},
                                                       {"\u200B", "a zero-width space"},
                                                       {"\uFEFF", "a byte-order mark"}}};
constexpr std::array<std::string_view, 6> kCurlyQuotes = {"\u201C", "\u201D", "\u201E",
                                                          "\u2018", "\u2019", "\u201A"};

std::vector<std::string_view> Lines(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    lines.push_back(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return lines;
}

std::size_t Indentation(std::string_view line) {
  return std::min(line.find_first_not_of(' '), line.size());
}

bool IsBlank(std::string_view line) {
  const std::size_t first = line.find_first_not_of(" \t");
  return first == std::string_view::npos || line[first] == '#';
}

bool IsKeyCharacter(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-' || c == '.';
}

// Returns the line without its indentation and the dashes of list items.
std::string_view Content(std::string_view line) {
  line.remove_prefix(Indentation(line));
  while (line.starts_with("- ")) {
    line.remove_prefix(2);
    line.remove_prefix(Indentation(line));
  }
  return line;
}

// Returns the position of the colon in "key:value" if no space follows it and the text is not a
// URL. Otherwise returns npos.
std::size_t FindColonWithoutSpace(std::string_view content) {
  std::size_t at = 0;
  while (at < content.size() && IsKeyCharacter(content[at])) ++at;
  const bool tight = at > 0 && at + 1 < content.size() && content[at] == ':' &&
                     content[at + 1] != ' ' && content[at + 1] != '/' && content[at + 1] != ':';
  return tight ? at : std::string_view::npos;
}

std::string AddSpaceHint(std::string_view content, std::size_t colon) {
  return "write a space after the colon: \"" + std::string(content.substr(0, colon + 1)) + " " +
         std::string(content.substr(colon + 1)) + "\"";
}

// Returns the position of a quote that opens the line's value and is not closed on that line, or
// npos.
std::size_t FindUnclosedQuote(std::string_view line) {
  char quote = '\0';
  std::size_t opened = std::string_view::npos;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote == '\0') {
      const bool begins = i == 0 || std::string_view(" [{,:").find(line[i - 1]) != line.npos;
      if (c == '#' && i > 0 && line[i - 1] == ' ') break;
      if ((c != '"' && c != '\'') || !begins) continue;
      quote = c;
      opened = i;
    } else if (quote == '"' && c == '\\') {
      ++i;
    } else if (c == quote) {
      quote = '\0';
    }
  }
  return quote == '\0' ? std::string_view::npos : opened;
}

class Explainer {
 public:
  Explainer(std::string_view text, int error_line)
      : lines_(Lines(text)),
        end_(std::min(lines_.size(), static_cast<std::size_t>(std::max(error_line, 1)))) {}

  std::optional<SyntaxFault> Explain() const {
    if (const auto fault = CheckMarkdownFence()) return fault;
    // The parser may notice a mistake only in the next line that is not blank.
    std::size_t looked_at = 0;
    for (std::size_t at = end_; at > 0 && looked_at < 2; --at) {
      if (IsBlank(lines_[at - 1]) && lines_[at - 1].find('\t') == std::string_view::npos) continue;
      ++looked_at;
      if (const auto fault = CheckLine(at - 1)) return fault;
    }
    if (const auto fault = CheckQuotes()) return fault;
    if (const auto fault = CheckBrackets()) return fault;
    return CheckIndentation();
  }

 private:
  SyntaxFault At(std::size_t line, std::size_t offset, std::string text) const {
    const std::size_t column = CountCharacters(lines_[line].substr(0, offset)) + 1;
    return {static_cast<int>(line + 1), static_cast<int>(column), std::move(text)};
  }

  std::optional<SyntaxFault> CheckMarkdownFence() const {
    for (std::size_t at = 0; at < end_; ++at) {
      if (lines_[at].starts_with("```"))
        return At(at, 0, "the file holds a Markdown fence (```); remove such lines");
    }
    return std::nullopt;
  }

  std::optional<SyntaxFault> CheckLine(std::size_t at) const {
    const std::string_view line = lines_[at];
    const std::size_t indentation = std::min(line.find_first_not_of(" \t"), line.size());
    const std::size_t tab = line.substr(0, indentation).find('\t');
    if (tab != std::string_view::npos)
      return At(at, tab, "a tab in the indentation; YAML takes only spaces there");
    for (const NamedCharacter& character : kInvisible) {
      const std::size_t found = line.find(character.bytes);
      if (found != std::string_view::npos)
        return At(at, found, std::string(character.name) + "; write an ordinary space");
    }
    const std::string_view content = Content(line);
    const std::size_t colon = FindColonWithoutSpace(content);
    if (colon == std::string_view::npos) return std::nullopt;
    return At(at, line.size() - content.size() + colon, AddSpaceHint(content, colon));
  }

  // Finds the last line with an unclosed quote before the parser gave up. The parser took the
  // file's next quote as the closing quote.
  std::optional<SyntaxFault> CheckQuotes() const {
    for (std::size_t at = end_; at > 0; --at) {
      const std::size_t quote = FindUnclosedQuote(lines_[at - 1]);
      if (quote != std::string_view::npos)
        return At(at - 1, quote, "a quote is not closed on this line");
    }
    return std::nullopt;
  }

  // Finds the innermost bracket that is still open where the parser gave up.
  std::optional<SyntaxFault> CheckBrackets() const {
    struct Open {
      std::size_t line;
      std::size_t offset;
    };
    std::vector<Open> open;
    for (std::size_t at = 0; at < end_; ++at) {
      char quote = '\0';
      const std::string_view line = lines_[at];
      for (std::size_t i = 0; i < line.size(); ++i) {
        const char c = line[i];
        if (quote != '\0') {
          if (c == quote) quote = '\0';
        } else if (c == '"' || c == '\'') {
          quote = c;
        } else if (c == '#' && (i == 0 || line[i - 1] == ' ')) {
          break;
        } else if (c == '{' || c == '[') {
          open.push_back({at, i});
        } else if ((c == '}' || c == ']') && !open.empty()) {
          open.pop_back();
        }
      }
    }
    if (open.empty()) return std::nullopt;
    const Open& last = open.back();
    return At(last.line, last.offset,
              "this " + std::string(1, lines_[last.line][last.offset]) + " is never closed");
  }

  // Finds the first line whose indentation matches none of the enclosing maps and lists.
  std::optional<SyntaxFault> CheckIndentation() const {
    std::vector<std::size_t> levels;
    bool opens = true;  // whether this line may be indented deeper than the previous line
    for (std::size_t at = 0; at < end_; ++at) {
      const std::string_view line = lines_[at];
      if (IsBlank(line)) continue;
      const std::size_t here = Indentation(line);
      if (levels.empty() || (here > levels.back() && opens)) {
        levels.push_back(here);
      } else if (here > levels.back()) {
        return IndentationFault(at, here, levels.back());
      } else {
        while (levels.size() > 1 && levels.back() > here) levels.pop_back();
        if (levels.back() != here) return IndentationFault(at, here, levels.back());
      }
      std::string_view code = line.substr(0, line.find(" #"));
      while (code.ends_with(' ')) code.remove_suffix(1);
      const std::string_view content = Content(line);
      opens = code.ends_with(':') || content.size() + here < line.size();
    }
    return std::nullopt;
  }

  SyntaxFault IndentationFault(std::size_t at, std::size_t here, std::size_t above) const {
    return At(at, here,
              "this line is indented by " + std::to_string(here) +
                  " spaces, but the lines it could belong to are indented by " +
                  std::to_string(above));
  }

  const std::vector<std::string_view> lines_;
  const std::size_t end_;  // one past the line in which the parser gave up
};

}  // namespace

std::optional<SyntaxFault> ExplainSyntax(std::string_view text, int error_line) {
  return Explainer(text, error_line).Explain();
}

std::string MissingSpaceHint(std::string_view scalar) {
  const std::size_t colon = FindColonWithoutSpace(scalar);
  return colon == std::string_view::npos ? "" : "; " + AddSpaceHint(scalar, colon);
}

std::string PlainScalarFault(std::string_view scalar) {
  for (const std::string_view quote : kCurlyQuotes) {
    if (scalar.starts_with(quote))
      return "this value begins with a curly quote; use straight quotes (\" or ')";
  }
  for (const NamedCharacter& character : kInvisible) {
    const bool after_key = scalar.contains(":" + std::string(character.bytes));
    if (after_key || scalar.starts_with(character.bytes) || scalar.ends_with(character.bytes))
      return std::string(character.name) + " is next to this value; write an ordinary space";
  }
  return "";
}

}  // namespace swarm::config
