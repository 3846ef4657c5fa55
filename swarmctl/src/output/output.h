// What commands print. Users' text must not control the terminal or pass for other output.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace swarm::ctl {

// Writes control characters, bidirectional overrides and bytes that are no UTF-8 as \n, \x1b or
// \u202e, except for the characters in `keep`. Backslashes stay, so a second pass changes nothing.
// Inside the strings of JSON and of quoted YAML, the result means the same as before.
std::string Escaped(std::string_view text, std::string_view keep = {});

// Standard output or standard error of a command.
class Output {
 public:
  // Escapes all but line ends. Tables also escape those inside their cells.
  void operator+=(std::string_view text) { text_ += Escaped(text, "\n"); }
  // For data whose bytes are the point, and for what draws on the terminal.
  void AppendRaw(std::string_view bytes) { text_ += bytes; }

  bool empty() const { return text_.empty(); }
  std::size_t size() const { return text_.size(); }
  std::string Take() { return std::exchange(text_, {}); }

 private:
  std::string text_;
};

}  // namespace swarm::ctl
