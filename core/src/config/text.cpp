#include "config/text.h"

#include <absl/strings/str_replace.h>
#include <fmt/core.h>

#include <algorithm>

#include "base/text_file.h"
#include "config/tree.h"
#include "gotext/runes.h"

namespace swarm::config {
namespace {

Status Refuse(std::string_view text, std::size_t at, std::string_view file, std::string_view why) {
  const std::string_view before = text.substr(0, at);
  const std::size_t line_begin = before.rfind('\n') + 1;  // npos + 1 is 0
  const Place place{std::string(file),
                    1 + static_cast<int>(std::count(before.begin(), before.end(), '\n')),
                    1 + static_cast<int>(CountCharacters(before.substr(line_begin)))};
  return Status(Code::kInvalidArgument, place.ToString() + ": " + std::string(why));
}

}  // namespace

std::size_t CountCharacters(std::string_view text) {
  // It may be given a part of a character, so it counts the bytes that begin one.
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](unsigned char c) { return (c & 0xC0) != 0x80; }));
}

Result<std::string> DecodeText(std::string_view bytes, std::string_view file) {
  std::string text = absl::StrReplaceAll(base::TextOfFile(bytes), {{"\r\n", "\n"}, {"\r", "\n"}});
  const std::size_t valid = gotext::ValidUtf8Length(text);
  if (const std::size_t zero = text.find('\0'); zero < valid) {
    return Refuse(
        text, zero, file,
        "a zero byte: this is not a text file, or its encoding is unusual: save it as UTF-8");
  }
  if (valid == text.size()) return text;
  return Refuse(
      text, valid, file,
      fmt::format("the byte {:#04x} is not UTF-8; the file seems to be saved as \"ANSI\" or "
                  "Latin-1: save it as UTF-8",
                  static_cast<unsigned char>(text[valid])));
}

}  // namespace swarm::config
