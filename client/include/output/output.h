// The output of commands. Text from users must not control the terminal or imitate other output.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace swarm::ctl {

// Writes control characters, bidirectional overrides and invalid UTF-8 bytes as \n, \x1b or \u202e,
// except for the characters in `keep`. Backslashes stay, so a second pass changes nothing.
// Inside the strings of JSON and of quoted YAML, the result means the same as before.
std::string Escaped(std::string_view text, std::string_view keep = {});

// Standard output or standard error of a command.
class Output {
 public:
  // Escapes the text, except for line breaks. Tables also escape line breaks inside their cells.
  void operator+=(std::string_view text) { text_ += Escaped(text, "\n"); }
  // Appends without escaping, for binary data and for terminal control sequences.
  void AppendRaw(std::string_view bytes) { text_ += bytes; }

  bool empty() const { return text_.empty(); }
  std::size_t size() const { return text_.size(); }
  std::string Take() { return std::exchange(text_, {}); }

 private:
  std::string text_;
};

}  // namespace swarm::ctl
