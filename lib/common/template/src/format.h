// Implements Go's fmt for template values, including its output for mistakes: "%d" of a text gives
// "%!d(string=...)", as users of Docker know it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "numbers.h"
#include "swarm/status.h"
#include "value.h"

namespace swarm::templates {

// Appends formatted values to a text, which is cut off at `limit` bytes.
class Formatter {
 public:
  explicit Formatter(std::size_t limit) : limit_(limit) {}

  Flags flags;

  void Write(std::string_view text);
  // Formats one value with one verb.
  void Show(const Value& value, std::string_view verb);
  // Writes type and value as in Go's error output: "string=abc".
  void Describe(const Value& value);

  bool ok() const { return !full_; }
  const std::string& text() const { return out_; }
  // Returns the text, or ResourceExhausted if it was cut off.
  Result<std::string> Take();

 private:
  void Fill(std::int64_t count);
  void Pad(std::string_view text);
  void PadWithSpaces(std::string_view text);
  void ShowWrongVerb(const Value& value, std::string_view verb);
  void ShowEntries(const Members& members, std::string_view verb);
  // The functions that return bool return false if the verb does not apply to the type.
  bool ShowScalar(const Value& value, std::string_view verb);
  bool ShowText(std::string_view text, std::string_view verb);
  void Hexadecimal(std::string_view text, bool upper);
  bool ShowInteger(Integer value, std::string_view verb);
  bool ShowReal(double value, std::string_view verb);
  bool ShowComplex(Value::Complex value, std::string_view verb);

  const std::size_t limit_;
  std::string out_;
  bool full_ = false;
};

inline constexpr std::size_t kLongestInMessages = 4096;

// Formats the value with the verb, and returns at most the first `limit` bytes.
std::string TextOf(const Value& value, std::string_view verb = "v",
                   std::size_t limit = kLongestInMessages);

}  // namespace swarm::templates
